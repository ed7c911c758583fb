/**
 * Brings a spare up to date when the program opens its map. A spare can be far behind a writer, for
 * example during an import, and `ready()` must not depend on which member happens to keep the spare.
 * @see docs/protocols/replica-lifecycle.md#spare-replicas
 * @module
 */
import { RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { NodeMapHost } from "../../../gossip/maps/protocol/index.ts";
import { Pull } from "./pull.ts";

/** The polls begin at 1 ms, because most pulls take one round trip in a local network. */
const LONGEST_POLL_MS = 16;

/**
 * Calls back when the store has the rows of a replica that a program uses. If that replica is gone
 * or silent, the spare is the best copy, as it would be for a search.
 */
export function catchUpSpare(host: NodeMapHost, name: string, done: () => void): void {
  const [source] = host.usedReplicasOf(name);
  const store = host.store(name);
  if (source === undefined || store === undefined) return done();
  const pull = new Pull(host, name, source);
  let [changes, progressAt] = [store.changes, host.now()];
  const poll = (waitMs: number): void => {
    if (host.store(name) !== store) return;
    const now = host.now();
    if (store.changes !== changes || store.transfer.isInFlight(now))
      [changes, progressAt] = [store.changes, now];
    if (now - progressAt >= RESPONSE_MS || !host.replicasOf(name).includes(source)) return done();
    pull.advance(store);
    if (pull.isDone) done();
    else host.after(waitMs, () => poll(Math.min(2 * waitMs, LONGEST_POLL_MS)));
  };
  poll(1);
}
