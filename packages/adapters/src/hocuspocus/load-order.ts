/**
 * Lets one instance at a time run the hooks that load a document. If two instances built the
 * document from stored text concurrently, its content would be duplicated.
 *
 * An instance sends a request to all other instances before it loads, and withholds its own
 * responses while its hooks run. If two instances are both still waiting for responses, the
 * instance with the lower name withholds its response. The instance with the higher name responds
 * and repeats its request.
 * @module
 */

export class LoadOrder {
  readonly #ownName: string;
  #phase: "asking" | "loading" | "done" = "asking";
  /** The instances that load before this instance and must be asked again. */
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

  /** Calls `answer` immediately, or after loading if this instance loads the document first. */
  onAsk(member: string, isOpening: boolean, answer: () => void): void {
    const isRace = this.#phase === "asking" && isOpening;
    if (this.#phase === "loading" || (isRace && this.#ownName < member)) {
      this.#withheld.push(answer);
      return;
    }
    if (isRace) this.#ahead.add(member);
    answer();
  }

  /** Releases the withheld responses once the document has loaded or has failed to load. */
  finish(): void {
    this.#phase = "done";
    for (const answer of this.#withheld.splice(0)) answer();
  }
}
