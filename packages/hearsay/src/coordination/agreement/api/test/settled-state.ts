/**
 * The settled ring with which searches and tests begin, and to which a whole network must return.
 * @module
 */
import { NAMES } from "./model-node.ts";
import type { Machine } from "./model-node.ts";
import { heldBy, memberCountOf } from "./properties.ts";
import { ModelState } from "./model-state.ts";
import type { Setting } from "./model-state.ts";

/** The leader holds one lock, the youngest other member holds the second, and all members wait for both. */
export function settledState(setting: Setting, machine: Machine): ModelState {
  const model = new ModelState(setting, machine);
  const all = [...model.nodes.keys()].slice(0, setting.nodes - (setting.spares ?? 0));
  const settle = (): void => {
    if (!model.runUntil(() => isSettled(model))) throw new Error("the ring does not settle");
  };
  for (const i of all) model.open(i, []);
  settle();
  const firstLeader = all.find((i) => model.nodes[i]!.ring?.role.lead !== undefined)!;
  const leaderName = NAMES.indexOf(setting.leaderName ?? "a");
  if (firstLeader !== leaderName) {
    const { term } = model.nodes[firstLeader]!.ring!;
    model.post(firstLeader, leaderName, { type: "takeOver", ring: model.ringName, term });
    settle();
  }
  const holders = [leaderName, all.findLast((i) => i !== leaderName) ?? leaderName];
  for (const [k, key] of model.locks.entries()) {
    const first = holders[k]!;
    for (const i of [first, ...all.filter((other) => other !== first)]) {
      model.command(i, model.claim(i, key));
      settle();
    }
  }
  if (setting.isFilled === true) {
    model.map?.handle(leaderName, { type: "mapCall", kind: "fill" });
    settle();
  }
  if (setting.isIdle === true) {
    model.runUntil(() => false, 10_000);
    // The next write also takes the promises out of the voters' files.
    model.map?.handle(leaderName, { type: "mapCall", kind: "add" });
    settle();
  }
  model.properties.reached.clear();
  return model;
}

/** All that have the ring open have a lease and the same committed state, which has all that they want. */
export function isSettled({ nodes, network, around, map }: ModelState): boolean {
  if (network.inFlight.length > 0 || map?.isSettled === false) return false;
  const open = nodes.filter(({ ring }) => ring !== undefined);
  const replicated = open.find(({ ring }) => ring?.role.lead !== undefined)?.ring?.replicated;
  if (replicated === undefined) return open.length === 0;
  const held = new Set(open.flatMap(heldBy));
  const eligible = open.filter(({ ring }) => ring!.wanted.isEligible);
  return (
    held.size === open.flatMap(heldBy).length &&
    memberCountOf(replicated.members) === eligible.length &&
    open.every((node) => {
      const { replicated: own, role, isCommitted, wanted, run, claims } = node.ring!;
      const member = replicated.members.find((one) => one.run === run);
      const isServed = member?.isVoter === true && member.settledWeight === wanted.weight;
      const isSynchronized =
        role.leader !== undefined && own?.position.id === replicated.position.id;
      const isGranted = [...claims.values()].every(({ key }) => held.has(key));
      const isActing = isCommitted && !wanted.isClosing && node.mayAct(around.time);
      return isSynchronized && isActing && isGranted && isServed === wanted.isEligible;
    })
  );
}
