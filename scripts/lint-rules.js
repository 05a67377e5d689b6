/** The general lint rules: ESLint's `recommended` and typescript-eslint's `strictTypeChecked`, under Oxlint's names. */

const LANGUAGE = `
  for-direction no-array-constructor no-async-promise-executor no-case-declarations no-compare-neg-zero no-cond-assign
  no-constant-binary-expression no-constant-condition no-control-regex no-debugger no-delete-var no-dupe-else-if
  no-duplicate-case no-empty no-empty-character-class no-empty-pattern no-empty-static-block no-ex-assign
  no-extra-boolean-cast no-fallthrough no-global-assign no-invalid-regexp no-irregular-whitespace no-loss-of-precision
  no-misleading-character-class no-nonoctal-decimal-escape no-prototype-builtins no-regex-spaces no-self-assign
  no-shadow-restricted-names no-sparse-arrays no-unassigned-vars no-unexpected-multiline no-unsafe-finally
  no-unsafe-optional-chaining no-unused-expressions no-unused-private-class-members no-unused-vars
  no-useless-assignment no-useless-backreference no-useless-catch no-useless-constructor no-useless-escape no-var
  prefer-const prefer-rest-params prefer-spread preserve-caught-error require-yield use-isnan valid-typeof
`;

/** Rules for mistakes that the compiler finds by itself in TypeScript files. */
const JAVASCRIPT = `
  constructor-super getter-return no-class-assign no-const-assign no-dupe-class-members no-dupe-keys no-func-assign
  no-import-assign no-new-native-nonconstructor no-obj-calls no-redeclare no-setter-return no-this-before-super
  no-undef no-unreachable no-unsafe-negation no-with
`;

const TYPESCRIPT = `
  no-duplicate-enum-values no-dynamic-delete no-empty-object-type no-explicit-any no-extra-non-null-assertion
  no-extraneous-class no-invalid-void-type no-misused-new no-namespace no-non-null-asserted-nullish-coalescing
  no-non-null-asserted-optional-chain no-require-imports no-this-alias no-unnecessary-type-constraint
  no-unsafe-declaration-merging no-unsafe-function-type no-wrapper-object-types prefer-as-const
  prefer-literal-enum-member prefer-namespace-keyword triple-slash-reference unified-signatures
`;

const WITH_TYPES = `
  await-thenable no-array-delete no-base-to-string no-confusing-void-expression no-deprecated
  no-duplicate-type-constituents no-for-in-array no-generated-empty-object-type no-implied-eval
  no-meaningless-void-operator no-misused-promises no-misused-spread no-mixed-enums no-redundant-type-constituents
  no-unnecessary-boolean-literal-compare no-unnecessary-condition no-unnecessary-template-expression
  no-unnecessary-type-arguments no-unnecessary-type-assertion no-unnecessary-type-conversion
  no-unnecessary-type-parameters no-unsafe-argument no-unsafe-assignment no-unsafe-call
  no-unsafe-class-instance-assignment no-unsafe-enum-assignment no-unsafe-enum-comparison no-unsafe-member-access
  no-unsafe-return no-unsafe-unary-minus no-useless-default-assignment only-throw-error prefer-promise-reject-errors
  prefer-reduce-type-parameter prefer-return-this-type related-getter-setter-pairs require-await
  switch-exhaustiveness-check unbound-method use-unknown-in-catch-callback-variable
`;

function asErrors(names, prefix = '') {
  return Object.fromEntries(
    names
      .trim()
      .split(/\s+/)
      .map((name) => [prefix + name, 'error']),
  );
}

export const RULES_FOR_ALL = {
  ...asErrors(LANGUAGE),
  ...asErrors(TYPESCRIPT, 'typescript/'),
  'typescript/ban-ts-comment': ['error', { minimumDescriptionLength: 10 }],
};

export const RULES_FOR_JAVASCRIPT = asErrors(JAVASCRIPT);

export const RULES_FOR_TYPESCRIPT = {
  ...asErrors(WITH_TYPES, 'typescript/'),
  'typescript/no-floating-promises': [
    'error',
    { allowForKnownSafeCalls: [{ from: 'package', package: 'node:test', name: ['test', 'describe', 'it'] }] },
  ],
  'typescript/restrict-plus-operands': [
    'error',
    { allowAny: false, allowBoolean: false, allowNullish: false, allowNumberAndString: false, allowRegExp: false },
  ],
  'typescript/restrict-template-expressions': ['error', { allowNumber: true }],
  'typescript/return-await': ['error', 'error-handling-correctness-only'],
};
