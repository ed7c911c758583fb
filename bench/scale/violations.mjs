/**
 * The failed checks of a run: the count and the first examples of each kind.
 * @module
 */

const EXAMPLES = 3;

export class Violations {
  count = 0;
  #kinds = new Map();

  /** One line of text for each kind of violation that occurred. */
  get lines() {
    return Array.from(this.#kinds, ([kind, { count, examples }]) => {
      return `${kind}: ${count}, such as ${examples.join("; ")}`;
    });
  }

  add(kind, example) {
    const known = this.#kinds.getOrInsert(kind, { count: 0, examples: [] });
    if (known.count++ < EXAMPLES) known.examples.push(example);
    this.count++;
  }
}
