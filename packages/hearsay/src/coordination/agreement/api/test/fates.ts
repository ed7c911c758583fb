/**
 * Faults that give a node one of the fates that only `"listed-majority"` accepts. Three of them hit a
 * node that keeps running, which must then stop by itself.
 * @module
 */
import { NO_PEER } from "../../../../core/kernel/index.ts";
import type { Address, InternalSignal, PeerId } from "../../../../core/kernel/index.ts";
import { live, respawn } from "./crashes.ts";
import { NAMES } from "./model-node.ts";
import type { ModelState } from "./model-state.ts";

/** Allows a recovery without this node's votes. */
export function writeOff({ around, nodes }: ModelState, i: number): void {
  around.forgotten = [...around.forgotten, nodes[i]!.ring?.voterId ?? 0];
}

/** All other nodes see a FIN and then silence, also across partitions. */
export function closeWatches(model: ModelState, i: number): void {
  const { process } = model.nodes[i]!.protocol.cluster;
  writeOff(model, i);
  tell(model, i, (other) => {
    const at = model.nodes[other]!.clockAt(model.around.time);
    return { type: "processCrashed", peer: i as PeerId, process, at };
  });
}

/** The other nodes declare a node dead, and hear of it under another cluster name. */
export function moveToOtherCluster(model: ModelState, i: number): void {
  const [name, address] = [NAMES[i]!, model.addressOf(i) as Address];
  model.around.dismissed = [...model.around.dismissed, i];
  tell(model, i, () => ({ type: "nonMember", peer: NO_PEER, name, address, why: "otherCluster" }));
}

/** The last node restarts at the address of another node, and opens the ring. */
export function takeAddress(model: ModelState, i: number): void {
  const heir = model.nodes.length - 1;
  // A tick that is asked for at the very moment of a recovery counts as a later tick.
  model.around.time++;
  model.updateHost(heir, { address: model.addressOf(i) });
  tell(model, i);
  respawn(model, heir);
}

/** Declares a node dead on all other nodes, with one further signal. */
function tell(model: ModelState, i: number, signalFor?: (other: number) => InternalSignal): void {
  const down = { type: "peerDown", peer: i as PeerId, reason: "failed" } as const;
  // A refutation comes after the death that it refutes.
  const isAtOnce = model.around.hosts[i]!.state === "paused";
  for (const other of live(model).filter((one) => one !== i)) {
    for (const signal of signalFor === undefined ? [down] : [down, signalFor(other)]) {
      const input = { type: "signal", signal: signal as typeof down } as const;
      if (isAtOnce) model.handle(other, input);
      else model.network.send(other, other, input);
    }
  }
}
