/** The options of V8 for processes that run tests or simulations. The servers that they start don't get them. */

export const V8_OPTIONS: readonly string[] = [
  // Much code becomes hot, but not for long. So it is optimised with less inlining.
  '--max-inlined-bytecode-size-cumulative=200',
  // Most objects die with their test, so fewer collections copy less.
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
  '--initial-old-space-size=256',
  // The other tests keep all cores busy.
  '--single-threaded-gc',
];
