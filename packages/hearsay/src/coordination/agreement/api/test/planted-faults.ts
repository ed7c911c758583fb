/**
 * Faults that are planted in the production sources, to show that the model check can fail.
 *
 * If a change of the sources has removed a text that is replaced here, plant the same fault in the new code.
 * @module
 */
import { fileURLToPath } from "node:url";
import { runInThisContext } from "node:vm";
import { rolldown } from "rolldown";
import type { Machine } from "./model-node.ts";
import type { Property } from "./properties.ts";
import type { Scope } from "./search.ts";

export interface PlantedFault {
  readonly name: string;
  /** With its folder. */
  readonly file: string;
  readonly right: string;
  readonly wrong: string;
  /** A small scope that finds it, and the property that it breaks first. */
  readonly scope: Scope;
  readonly breaks: Property;
}

const THREE = { rule: "majority", nodes: 3 } as const;
const PAIR = { rule: "arbiter", nodes: 2 } as const;
const MAP = { ...THREE, hasMap: true } as const;
const SHUNNED: Scope = { ...MAP, faults: [["shun a"]] };
const NEWCOMER = { ...MAP, nodes: 4, spares: 1, isFilled: true } as const;
const APART: Scope = { ...THREE, isCold: true, apart: [0], faults: [["heal"]] };

const LISTED = { ...THREE, hasDiscovery: true };

const DEFAULT = { ...THREE, isDefault: true, nodes: 2, faultyMs: 14_000 };

export const PLANTED_FAULTS: readonly PlantedFault[] = [
  {
    name: "a crash counts although this node had no lease",
    file: "recovery/endings.ts",
    right: "since >= ring.leasedUntil",
    wrong: "false",
    scope: { ...DEFAULT, nodes: 3, spares: 1, faults: [["split b"], ["join"], ["fin a"]] },
    breaks: "one holder of a grant",
  },
  {
    name: "newcomers become a quorum that a member with a lease does not know",
    file: "group/leader.ts",
    right: "!hidesQuorum(step, lead, replicated)",
    wrong: "true",
    scope: {
      ...DEFAULT,
      nodes: 4,
      spares: 2,
      faults: [["split b"], ["join c"], ["join d"], ["fin a"]],
    },
    breaks: "tokens grow",
  },
  {
    name: "a leader that was blocked uses its tie-break at once",
    file: "grants/fence.ts",
    right: "resumed !== undefined && !others.some(isHeard)",
    wrong: "false",
    scope: { ...DEFAULT, faults: [["mislead a"], ["thaw"]] },
    breaks: "one owner of a key",
  },
  {
    name: "a node that has lost its address uses its tie-break",
    file: "agreement/protocol/agreement.ts",
    right: "this.cluster.isAddressLost = command.isLost",
    wrong: "0",
    scope: { ...DEFAULT, nodes: 3, spares: 1, faults: [["usurp a"]] },
    breaks: "one holder of a grant",
  },
  {
    name: "a list lasts longer than the other side waits",
    file: "agreement/protocol/instance-list.ts",
    right: "11 * SECOND_MS",
    wrong: "30 * SECOND_MS",
    scope: { ...DEFAULT, hasDiscovery: true, faultyMs: 32_000, faults: [["drop a"]] },
    breaks: "one owner of a key",
  },
  {
    name: "a side that is listed again continues with its old quorum",
    file: "recovery/recovery.ts",
    right: "facts.now >= doubt.from",
    wrong: "false",
    scope: { ...DEFAULT, hasDiscovery: true, faultyMs: 32_000, faults: [["drop a"], ["relist"]] },
    breaks: "one owner of a key",
  },
  {
    name: "the prior view needs no quorum",
    file: "agreement/protocol/replicated-state.ts",
    right: "? [members] : [members, prior]",
    wrong: "? [members] : [members]",
    scope: { ...THREE, faults: [["leave c"], ["cut a"]] },
    breaks: "no commit is lost",
  },
  {
    name: "a voter that has forgotten keeps its voter id",
    file: "agreement/protocol/ring-state.ts",
    right: "voterId: drawId(rng),",
    wrong: "voterId: 1000 + rng.below(1024),",
    scope: { ...THREE, faults: [["delay ac"], ["release a"], ["restart b"], ["cut a"]] },
    breaks: "no commit is lost",
  },
  {
    name: "a restarted voter counts while the others can still be a quorum",
    file: "recovery/absence.ts",
    right: "(one) => !isRestarted(one)",
    wrong: "() => false",
    scope: { ...THREE, faults: [["split a"], ["restart b"]] },
    breaks: "no commit is lost",
  },
  {
    name: "a member is evicted before its lease ends",
    file: "group/next-view.ts",
    right: "return now >= endsAt;",
    wrong: "return true;",
    scope: { ...THREE, faults: [["cut"]] },
    breaks: "one holder of a grant",
  },
  {
    name: "silence reduces the voters below three",
    file: "group/silent-voters.ts",
    right: "Math.max(0, ENOUGH_VOTERS - active.size)",
    wrong: "0",
    scope: { ...THREE, survivesOneLoss: true, faults: [["split ab"], ["lose a"]] },
    breaks: "a whole network settles",
  },
  {
    name: "the vote file of a map that is not open is ignored",
    file: "agreement/protocol/agreement.ts",
    right: "if (replicated !== undefined) this.unopened.set(command.ring, replicated);",
    wrong: ";",
    scope: { ...MAP, nodes: 2, hasDisks: true, keepsStates: true, faults: [["reboot a"]] },
    breaks: "no commit is lost",
  },
  {
    name: "the grace does not allow for drift",
    file: "agreement/protocol/timing.ts",
    right: "graceMs: 12 * heartbeatMs",
    wrong: "graceMs: 11 * heartbeatMs",
    scope: { ...THREE, slow: "c", faults: [["cut"]] },
    breaks: "one holder of a grant",
  },
  {
    name: "a new leader ignores inherited leases",
    file: "group/leadership.ts",
    right: "later(now, leasesMs)",
    wrong: "now",
    scope: { ...THREE, faults: [["split"]] },
    breaks: "one holder of a grant",
  },
  {
    name: "the first publication of a term changes the voters",
    file: "group/leadership.ts",
    right: "{ ...none, lastToken }, prior)",
    wrong: "{ ...none, lastToken })",
    scope: { ...THREE, hasDisks: true, faults: [["leave c"], ["restart a"], ["cut a"]] },
    breaks: "no commit is lost",
  },
  {
    name: "a candidate with a staler state gets votes",
    file: "agreement/protocol/replicated-state.ts",
    right: "one.version > other.version",
    wrong: "false",
    scope: { ...THREE, faults: [["delay ab"], ["release a"], ["cut a"]] },
    breaks: "no commit is lost",
  },
  {
    name: "messages do not wait for the disk",
    file: "agreement/protocol/agreement.ts",
    right: "count > disk.saved",
    wrong: "count < 0",
    scope: {
      ...THREE,
      nodes: 2,
      hasDisks: true,
      faults: [["cut a"], ["restart a"]],
    },
    breaks: "no commit is lost",
  },
  {
    name: "evidence alone recovers a ring, although a listed instance has not answered",
    file: "recovery/discovery-check.ts",
    right: `since) return { type: "staleList" };`,
    wrong: `since) return { type: "staleList" }; return undefined;`,
    scope: { ...LISTED, nodes: 4, spares: 1, faults: [["split c"], ["join"], ["crash ab"]] },
    breaks: "no commit is lost",
  },
  {
    name: "a ring is bootstrapped although a listed instance has not answered",
    file: "recovery/discovery-check.ts",
    right: "if (!isExpected) return undefined;",
    wrong: "return undefined;",
    scope: { ...LISTED, isCold: true, faults: [["estrange"]] },
    breaks: "no commit is lost",
  },
  {
    name: "evidence removes a voter whose votes are on a disk",
    file: "recovery/endings.ts",
    right: "(isVoter && process.hasDisk)",
    wrong: "false",
    scope: { ...LISTED, hasDisks: true, faults: [["crash ab"]] },
    breaks: "no commit is lost",
  },
  {
    name: "the older of two voters commits without the younger",
    file: "group/leader.ts",
    right: "2 * lacking.length !== voters.length",
    wrong: "true",
    scope: { ...LISTED, nodes: 2, losesNothing: true, faults: [["release a"], ["crash a"]] },
    breaks: "no commit is lost",
  },
  {
    name: "a newcomer takes its keys before the others have given them up",
    file: "group/next-view.ts",
    right: "if (settledVersion < changedIn) return member;",
    wrong: "",
    scope: { ...THREE, nodes: 4, spares: 1, faults: [["join"], ["cut"]] },
    breaks: "one owner of a key",
  },
  {
    name: "tokens follow only the wall clock",
    file: "grants/next-grants.ts",
    right: "Math.max(last + 1, lowestToken(step))",
    wrong: "lowestToken(step)",
    scope: { ...THREE, faults: [["kill"]] },
    breaks: "tokens grow",
  },
  {
    name: "the tick of an evicted member is given again",
    file: "grants/next-grants.ts",
    right: "if (grant.ttlMs > 0) {",
    wrong: "if (grant.ttlMs > 0 && isMember) {",
    scope: { ...THREE, faults: [["tick"], ["cut"]] },
    breaks: "a tick runs once",
  },
  {
    name: "a tick runs before the arbiter's record lists it",
    file: "group/leader.ts",
    right: " || !areTicksRecorded(lead)",
    wrong: "",
    scope: { ...PAIR, faults: [["cut a"], ["tick"], ["kill a"]] },
    breaks: "a tick runs once",
  },
  {
    name: "a ring that has lost its memory grants the calls that waited",
    file: "grants/tick-memory.ts",
    right: "Math.max(memory.since, since)",
    wrong: "memory.since",
    scope: { ...THREE, hasDiscovery: true, faults: [["split ab"], ["tick"], ["crash ab"]] },
    breaks: "a tick runs once",
  },
  {
    name: "a voter that the arbiter does not list takes over as early as a listed one",
    file: "arbiter/arbitration.ts",
    right: "const waitMs = isListed ?",
    wrong: "const waitMs = true ?",
    scope: { ...PAIR, faults: [["restart b"], ["pause a"]] },
    breaks: "one holder of a grant",
  },
  {
    name: "a commit does not wait for the voters that the arbiter lists",
    file: "group/leader.ts",
    right: "return missing.size === 0;",
    wrong: "return true;",
    scope: { ...PAIR, faults: [["release a"], ["kill a"]] },
    breaks: "no commit is lost",
  },
  {
    name: "a read needs neither a lease nor a commit",
    file: "updates/protocol/leader.ts",
    right: "return parts.agreement.hasReadLease(ring, now);",
    wrong: "return true;",
    scope: { ...MAP, faults: [["split a"]] },
    breaks: "latest is never stale",
  },
  {
    name: "a read lease does not end",
    file: "grants/read-lease.ts",
    right: "now < stamp + timing.readLeaseMs",
    wrong: "stamp > -Infinity",
    scope: SHUNNED,
    breaks: "no leader beside a read lease",
  },
  {
    name: "a promise does not allow for drift",
    file: "agreement/protocol/timing.ts",
    right: "(12 * heartbeatMs) / 5",
    wrong: "(11 * heartbeatMs) / 5",
    scope: { ...SHUNNED, slow: "a" },
    breaks: "no leader beside a read lease",
  },
  {
    name: "a voter gives its vote to a candidate in spite of its promise",
    file: "group/candidate.ts",
    right: "isVote && ring.promise !== undefined",
    wrong: "false",
    scope: { ...SHUNNED, unpromising: "b" },
    breaks: "no leader beside a read lease",
  },
  {
    name: "a voter without a promise counts for a read lease",
    file: "group/leader.ts",
    right: "version, round, stamp, readStamp }",
    wrong: "version, round, stamp, readStamp = step.now }",
    scope: { ...SHUNNED, unpromising: "bc" },
    breaks: "no leader beside a read lease",
  },
  {
    name: "a read lease needs no quorum",
    file: "grants/read-lease.ts",
    right: "hasQuorum(view, lead, ({ readStamp }) => isFresh(readStamp))",
    wrong: "[...lead.followers.values()].some(({ readStamp }) => isFresh(readStamp))",
    scope: SHUNNED,
    breaks: "no leader beside a read lease",
  },
  {
    name: "a voter forgets its promise in a restart",
    file: "group/voter-state.ts",
    right: "state.promisedTo !== undefined",
    wrong: "false",
    scope: { ...MAP, hasDisks: true, unpromising: "c", faults: [["shun a"], ["restart b"]] },
    breaks: "no leader beside a read lease",
  },
  {
    name: "a promise does not wait for the disk",
    file: "grants/follower-leases.ts",
    right: "holder.run) persist(ring);",
    wrong: "holder.run);",
    scope: {
      ...MAP,
      hasDisks: true,
      unpromising: "c",
      isIdle: true,
      faults: [["latest"], ["shun a"], ["restart b"]],
    },
    breaks: "no leader beside a read lease",
  },
  {
    name: "the exit of any member ends a promise",
    file: "grants/read-lease.ts",
    right: "cluster.exitedAt(promise.holder.process) === undefined",
    wrong: "!ring.replicated?.members.some((one) => cluster.hasExited(one))",
    scope: { ...MAP, nodes: 5, hasDiscovery: true, faults: [["shun a"], ["crash e"]] },
    breaks: "no leader beside a read lease",
  },
  {
    name: "a read lease lasts until a voter may take over the arbiter's record",
    file: "grants/read-lease.ts",
    right: "isFresh(ring.arbitration.wroteAt)",
    wrong: "now < ring.arbitration.wroteAt + timing.leaseMs",
    scope: { ...MAP, rule: "arbiter", faults: [["pause a"]] },
    breaks: "no leader beside a read lease",
  },
  {
    name: "a new leader reads under its lease before its first commit",
    file: "updates/protocol/leader.ts",
    right: "map.proven !== tenureOf(step, 0) || ",
    wrong: "",
    scope: { ...MAP, rule: "arbiter", faults: [["add"], ["kill a"]] },
    breaks: "latest is never stale",
  },
  {
    name: "a new leader decides before its first commit",
    file: "updates/protocol/leader.ts",
    right: "if (map.proven !== tenure)",
    wrong: "if (false)",
    scope: { ...MAP, faults: [["add"], ["split a"]] },
    breaks: "latest is never stale",
  },
  {
    name: "a deposed leader answers its last batch",
    file: "updates/protocol/leader.ts",
    right: "isCommitted ? outcome :",
    wrong: "true ? outcome :",
    scope: { ...MAP, faults: [["add"], ["split a"]] },
    breaks: "no number is given twice",
  },
  {
    name: "a newcomer is admitted without the last checkpoint",
    file: "consensus/checkpoints.ts",
    right: "kept === base || kept === next;",
    wrong: "true;",
    scope: { ...NEWCOMER, faults: [["join"], ["delay da"]] },
    breaks: "no update is lost",
  },
  {
    name: "a replica reports a checkpoint without fetching its rows",
    file: "updates/protocol/committed-records.ts",
    right: "return catchUp(step);",
    wrong: ";",
    scope: { ...NEWCOMER, faults: [["join"]] },
    breaks: "no update is lost",
  },
  {
    name: "a checkpoint does not wait for the snapshot",
    file: "updates/protocol/committed-records.ts",
    right: "map.savedChanges < map.noted.changes",
    wrong: "false",
    scope: { ...MAP, hasDisks: true, faults: [["fill"], ["restart"]] },
    breaks: "no update is lost",
  },
  {
    name: "forceLeave is forgotten if the member still counts as alive",
    file: "agreement/protocol/fates.ts",
    right: "this.#update(name, { dismissedAt: now });",
    wrong: ";",
    scope: { ...THREE, faults: [["kill a"], ["kill b"], ["forceLeave"]] },
    breaks: "a whole network settles",
  },
  {
    name: "a ring does not continue the history of a closed replica",
    file: "recovery/current-copy.ts",
    right: "predecessor = copy;",
    wrong: ";",
    scope: {
      ...MAP,
      nodes: 2,
      spares: 1,
      hasDisks: true,
      keepsStates: true,
      hasDiscovery: true,
      faults: [["leave a"], ["join b"]],
    },
    breaks: "no commit is lost",
  },
  {
    name: "a ring gives up its history silently",
    file: "group/roles.ts",
    right: "if (hasActed) step.notify(",
    wrong: "if (false) step.notify(",
    scope: APART,
    breaks: "a split brain is reported",
  },
  {
    name: "the tokens of the other ring are ignored",
    file: "group/roles.ts",
    right: "markFloorForeign(step.ring);",
    wrong: ";",
    scope: APART,
    breaks: "tokens grow across rings",
  },
];

export async function plant({ file, right, wrong }: PlantedFault): Promise<Machine> {
  let count = 0;
  const transform = (code: string, id: string): string | undefined => {
    if (!id.replaceAll("\\", "/").endsWith(`/${file}`)) return undefined;
    count += code.split(right).length - 1;
    return code.replace(right, wrong);
  };
  const input = fileURLToPath(new URL("machine.ts", import.meta.url));
  const bundle = await rolldown({
    input,
    plugins: [{ name: "plant", transform }],
    logLevel: "silent",
  });
  const { output } = await bundle.generate({ format: "iife", name: "machine" });
  await bundle.close();
  if (count !== 1) throw new Error(`${file} must contain "${right}" once, and does ${count} times`);
  return runInThisContext(`(() => { ${output[0].code}; return machine; })()`) as Machine;
}
