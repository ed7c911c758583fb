/** Processes of `holder.mjs` that share one arbiter, and the history of what they have held. */
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import type { KubernetesArbiterOptions } from "hearsay/arbiters";
import type { PoolConfig } from "pg";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import type { Run } from "./overlaps.ts";
import { until } from "./until.ts";

export type Store =
  | { readonly postgres: PoolConfig }
  | { readonly kubernetes: KubernetesArbiterOptions };

interface Report {
  readonly address?: string;
  readonly trouble?: string;
  readonly run?: Omit<Run, "node">;
}

const PROBE_INTERVAL_MS = 400;
export const LEASE_MS: number = 5 * PROBE_INTERVAL_MS;

/** The same in all processes of a machine. */
export const now = (): number => Number(process.hrtime.bigint()) / 1e6;

export class Holders {
  readonly #store: Store;
  readonly #cluster = randomUUID();
  readonly #children = new Map<string, TestProcess>();
  readonly #addresses = new Map<string, string>();
  readonly #runs = new Map<string, Run>();
  readonly #troubles = new Set<string>();

  constructor(store: Store) {
    this.#store = store;
  }

  get runs(): Run[] {
    return [...this.#runs.values()];
  }

  /** Starts a node, which joins the node `seed`, or founds a cluster. */
  start(name: string, seed?: string): Promise<void> {
    return this.#start(name, seed, { cluster: this.#cluster });
  }

  /** Starts a lone node of a named cluster, with `postgresArbiter(pool)` or with `postgres(pool)`. */
  startInRollout(name: string, setUp: "arbiter" | "database"): Promise<void> {
    return this.#start(name, undefined, { setUp });
  }

  async #start(name: string, seed: string | undefined, settings: object): Promise<void> {
    const node = {
      name,
      bind: "127.0.0.1:0",
      seeds: seed === undefined ? [] : [this.#addresses.get(seed)],
      membership: { probeIntervalMs: PROBE_INTERVAL_MS, probeTimeoutMs: PROBE_INTERVAL_MS / 2 },
    };
    const argument = JSON.stringify({ node, store: this.#store, ...settings });
    const line = [process.execPath, join(import.meta.dirname, "holder.mjs"), argument];
    const holder = new TestProcess(line, { hasIpc: true, showsErrors: true });
    this.#children.set(name, holder);
    holder.child.on("message", (report: Report) => this.#note(name, report));
    await this.until(`${name} has started`, () => this.#addresses.has(name));
  }

  signal(name: string, signal: NodeJS.Signals): void {
    this.#children.get(name)?.kill(signal);
  }

  /** Waits until a node holds the job, or the lock, at a time after this call. Returns that run. */
  async held(kind: Run["kind"], by?: string): Promise<Run> {
    const since = now();
    const find = (): Run | undefined =>
      this.runs.findLast(({ heldAt = 0, ...run }) => {
        return run.kind === kind && heldAt > since && (by === undefined || run.node === by);
      });
    await this.until(`${by ?? "a node"} holds the ${kind}`, () => find() !== undefined);
    return find() as Run;
  }

  /** Its error has the troubles of the nodes. */
  async until(what: string, holds: () => boolean): Promise<void> {
    await until(() => [what, ...this.#troubles].join("\n"), 15 * LEASE_MS, holds);
  }

  end(): void {
    for (const child of this.#children.values()) child.kill("SIGKILL");
  }

  #note(node: string, { address, trouble, run }: Report): void {
    if (address !== undefined) this.#addresses.set(node, address);
    if (trouble !== undefined) this.#troubles.add(`${node}: ${trouble}`);
    if (run === undefined) return;
    const key = `${node} ${run.kind} ${run.startedAt}`;
    this.#runs.set(key, { ...this.#runs.get(key), ...run, node });
  }
}
