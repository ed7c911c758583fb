/**
 * Faults for models with `hasDiscovery`, in which the platform lists all instances and reports
 * their exits. Evidence also crosses partitions, which is the worst case for safety.
 * @module
 */
import { NO_PEER } from "../../../../core/kernel/index.ts";
import type { PeerId } from "../../../../core/kernel/index.ts";
import type { ModelState } from "./model-state.ts";
import { ARBITER, DISK } from "./network.ts";

/** Kills these processes at once. Each other node learns of it with its next input. */
export function crash(model: ModelState, victims: readonly number[]): void {
  const { network, around, nodes } = model;
  const processes = victims.map((i) => nodes[i]!.protocol.cluster.process);
  for (const i of victims) {
    const voterId = nodes[i]!.ring?.voterId;
    if (voterId !== undefined && model.setting.hasDisks !== true)
      around.forgotten = [...around.forgotten, voterId];
    for (const other of [...nodes.keys(), DISK, ARBITER]) network.clear(i, other);
    model.start(i);
    model.updateHost(i, { state: "dead" });
  }
  for (const [k, i] of victims.entries()) {
    const peer = i as PeerId;
    for (const other of live(model)) {
      const process = processes[k]!;
      const signals = [
        { type: "processExited", peer: NO_PEER, process },
        { type: "peerDown", peer, reason: "failed" },
      ] as const;
      for (const signal of signals) network.send(other, other, { type: "signal", signal });
    }
  }
}

/** Starts a new process, with the disk if there is one. It meets the nodes that it can reach. */
export function respawn(model: ModelState, i: number): void {
  const { network } = model;
  model.start(i);
  for (const other of model.nodes.keys()) {
    if (other === i) continue;
    if (!live(model).includes(other) || network.isBlocked({ from: i, to: other })) {
      neverMet(model, i, other);
    } else {
      const signal = { type: "peerUp", peer: i as PeerId } as const;
      network.send(other, other, { type: "signal", signal });
    }
  }
  model.open(i);
}

/** The node does not count the other one as a member, nor as one that may be partitioned. */
export function neverMet(model: ModelState, i: number, other: number): void {
  const signal = { type: "peerDown", peer: other as PeerId, reason: "left" } as const;
  model.handle(i, { type: "signal", signal });
}

export function live({ around: { hosts } }: ModelState): number[] {
  return [...hosts.keys()].filter((i) => hosts[i]!.state !== "dead");
}

/** All sets of live nodes that leave one alive. */
export function victimSets(model: ModelState): number[][] {
  const all = live(model);
  return Array.from({ length: (1 << all.length) - 2 }, (_, bits) => {
    return all.filter((__, k) => ((bits + 1) & (1 << k)) !== 0);
  });
}
