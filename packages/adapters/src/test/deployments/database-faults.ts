/** The faults of the database in a run: random episodes of the plan's kinds, with calm periods between them. */
import type { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import type { History } from "./history.ts";
import type { DatabaseFault } from "./plan.ts";

/** Longer than the timeout of a call, and than a lease. */
const LONGEST_MS = 20_000;
const CALM_MS = 5000;
/** How often an episode of reordered commits changes their delay. */
const REORDER_EVERY_MS = 40;

export class DatabaseFaults {
  readonly #cluster: VirtualCluster;
  readonly #database: VirtualDatabase;
  readonly #history: History;
  #cancel = (): void => {};

  constructor(cluster: VirtualCluster, database: VirtualDatabase, history: History) {
    this.#cluster = cluster;
    this.#database = database;
    this.#history = history;
  }

  start(): void {
    const kinds = this.#history.plan.database ?? [];
    if (kinds.length === 0) return;
    this.#after(CALM_MS * this.#cluster.random(), () => {
      const kind = kinds[Math.floor(this.#cluster.random() * kinds.length)]!;
      const from = this.#cluster.now();
      const to = from + this.#duration();
      const lingersMs = this.#begin(kind);
      this.#history.faults.push({ kind, from, to: to + lingersMs });
      const proceed = (): void => {
        const leftMs = to - this.#cluster.now();
        if (leftMs <= 0) {
          this.#database.mend();
          this.start();
        } else if (kind === "reordered commits") {
          this.#database.commitDelayMs = lingersMs * this.#cluster.random() ** 3;
          this.#after(Math.min(REORDER_EVERY_MS, leftMs), proceed);
        } else this.#after(leftMs, proceed);
      };
      proceed();
    });
  }

  /** Begins no more episodes, and resolves when the last has no more effects. */
  async end(): Promise<void> {
    const lastAt = () => Math.max(...this.#history.faults.map(({ to }) => to));
    this.#cancel();
    this.#database.mend();
    await this.#cluster.sleep(Math.max(0, lastAt() - this.#cluster.now()));
  }

  /** @returns for how long after the episode its calls can still be in flight */
  #begin(kind: DatabaseFault): number {
    const database = this.#database;
    const some = this.#history.lives.filter(() => this.#cluster.random() < 0.5);
    if (kind === "outage") database.isDown = true;
    else if (kind === "pause") database.isPaused = true;
    else if (kind === "refused machines") for (const { name } of some) database.refused.add(name);
    else if (kind === "cut-off machines") for (const { name } of some) database.cutOff.add(name);
    else if (kind === "lost replies") database.losesAnswers = true;
    else if (kind === "slowness") return (database.delayMs = this.#duration() / 10);
    else if (kind === "late commits") return (database.commitDelayMs = this.#duration());
    else return this.#duration() / 10;
    return 0;
  }

  /** Most are short. */
  #duration(): number {
    return 20 + LONGEST_MS * this.#cluster.random() ** 3;
  }

  #after(ms: number, callback: () => void): void {
    this.#cancel = this.#cluster.setTimeout(callback, ms);
  }
}
