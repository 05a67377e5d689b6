/** The latest few values of a measurement. Values from before the first one count as 0. */
export class Samples {
  readonly #values: number[];
  #next = 0;

  constructor(length: number) {
    this.#values = new Array<number>(length).fill(0);
  }

  add(value: number): void {
    this.#values[this.#next] = value;
    this.#next = (this.#next + 1) % this.#values.length;
  }

  /** The value that was added `age` values before the latest one. */
  at(age: number): number {
    return this.#values.at(this.#next - 1 - age)!;
  }

  get sum(): number {
    let sum = 0;
    for (const value of this.#values) sum += value;
    return sum;
  }

  /** The highest of the latest `count` values. */
  max(count: number): number {
    let max = 0;
    for (let age = 0; age < count; age++) max = Math.max(max, this.at(age));
    return max;
  }

  /** Counts among the `latest` values. */
  countAtLeast(least: number, latest = this.#values.length): number {
    let count = 0;
    for (let age = 0; age < latest; age++) if (this.at(age) >= least) count++;
    return count;
  }
}
