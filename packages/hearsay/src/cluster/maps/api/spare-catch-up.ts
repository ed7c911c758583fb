/**
 * Brings a spare up to date when the program opens its map. A spare can be far behind a writer, for
 * example during an import, and `ready()` must not depend on which member happens to keep the spare.
 * @see docs/protocols/replica-lifecycle.md#spare-replicas
 * @module
 */
import { RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { NodeMapHost } from "../../../gossip/maps/protocol/index.ts";
import { Pull } from "./pull.ts";

/** The polls begin at 1 ms, because most pulls take one round trip in a local network. */
const LONGEST_POLL_MS = 16;
/** One replica could itself be new, and lack the rows. */
const SOURCES = 3;

interface Round {
  /** The pulls that have not ended, by their source. */
  readonly pulls: Map<string, Pull>;
  /** The replicas that a program used when the round began. */
  readonly writers: readonly string[];
  /** The start of the round, or the last time at which rows were arriving. */
  readonly activeAt: Instant;
}

/**
 * Calls back when the store has the rows of the other replicas, or has closed. The replicas named in
 * `first` are preferred. As in a search, a silent replica that
 * a program uses is awaited until it is declared dead. Other spares are asked too, because a program
 * may have just taken one over, but a silent spare gets only a second. If a writer leaves or closes
 * the map before it has answered, its rows are with a successor, so the replicas are asked again.
 */
export function catchUpSpare(
  host: NodeMapHost,
  name: string,
  done: () => void,
  first: readonly string[] = [],
): void {
  const store = host.store(name);
  let { pulls, writers, activeAt } = ask(host, name, first);
  if (store === undefined || pulls.size === 0) return done();
  // Until the store has caught up, the searches of other nodes must treat it as a spare.
  host.declareIdle(name, true);
  const poll = (waitMs: number): void => {
    const isOpen = host.store(name) === store;
    const used = host.writersOf(name);
    if (writers.some((writer) => pulls.has(writer) && !used.includes(writer)))
      ({ pulls, writers, activeAt } = ask(host, name, first));
    const now = host.now();
    if (store.transfer.mayGoOn(now)) activeAt = now;
    const awaited = now - activeAt < RESPONSE_MS ? [...host.replicasOf(name), ...used] : used;
    for (const [source, pull] of pulls) {
      if (isOpen && awaited.includes(source) && !store.isReportedFull) pull.advance(store);
      else pulls.delete(source);
      if (!pull.isDone) continue;
      pulls.delete(source);
      // As in a search, one complete copy that a program uses is enough.
      if (store.transfer.completeSource !== source || !used.includes(source)) continue;
      for (const other of pulls.keys()) if (!first.includes(other)) pulls.delete(other);
    }
    if (pulls.size > 0)
      return void host.after(waitMs, () => poll(Math.min(2 * waitMs, LONGEST_POLL_MS)));
    if (host.store(name)?.isSpare !== true) host.declareIdle(name, false);
    done();
  };
  poll(1);
}

function ask(host: NodeMapHost, name: string, first: readonly string[]): Round {
  const writers = host.writersOf(name);
  const all = new Set([...writers, ...host.replicasOf(name)]);
  const sources = [...new Set([...first.filter((one) => all.has(one)), ...all])].slice(0, SOURCES);
  const pulls = new Map(sources.map((source) => [source, new Pull(host, name, source)]));
  return { pulls, writers, activeAt: host.now() };
}
