/**
 * Lets one instance at a time run the hooks that load a document. Two hooks that build it from stored text would double its content.
 *
 * An instance asks all others before it loads. While its hooks run, it withholds its answers. Of two instances that are both still
 * asking, the one with the lower name withholds its answer, and the other one answers and asks again.
 * @module
 */

export class LoadOrder {
  readonly #ownName: string;
  #phase: "asking" | "loading" | "done" = "asking";
  /** Instances that load first, and have to be asked again. */
  readonly #ahead = new Set<string>();
  readonly #withheld: (() => void)[] = [];

  constructor(ownName: string) {
    this.#ownName = ownName;
  }

  /** Resolves when this instance may run its hooks. */
  async wait(
    members: readonly string[],
    ask: (members: readonly string[]) => Promise<void>,
  ): Promise<void> {
    await ask(members);
    while (this.#ahead.size > 0) {
      const ahead = [...this.#ahead];
      this.#ahead.clear();
      await ask(ahead);
    }
    if (this.#phase === "asking") this.#phase = "loading";
  }

  /** Calls `answer` now, or when this instance has loaded the document. */
  onAsk(member: string, isOpening: boolean, answer: () => void): void {
    const isRace = this.#phase === "asking" && isOpening;
    if (this.#phase === "loading" || (isRace && this.#ownName < member)) {
      this.#withheld.push(answer);
      return;
    }
    if (isRace) this.#ahead.add(member);
    answer();
  }

  /** The document has loaded, or has failed to load. */
  finish(): void {
    this.#phase = "done";
    for (const answer of this.#withheld.splice(0)) answer();
  }
}
