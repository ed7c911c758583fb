/** Checks `decideRecovery` against the table in its specification. */
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { Sfc32 } from "../../../../core/kernel/index.ts";
import type {
  Address,
  InstanceListing,
  Instant,
  NodeSignal,
  PeerId,
  Peers,
} from "../../../../core/kernel/index.ts";
import { ClusterState } from "../cluster-state.ts";
import { emptyReplicatedState, MAP_RING_PREFIX, placeholderOf } from "../replicated-state.ts";
import type { ReplicatedState } from "../replicated-state.ts";
import { closedStatus } from "../group/status-messages.ts";
import { countVotes } from "../consensus/vote-count.ts";
import { haltOf } from "../grants/halt.ts";
import { rememberAwaited } from "../grants/tick-memory.ts";
import { statePositionOf, newRingState } from "../ring-state.ts";
import type { CandidateFacts, Election, RingState } from "../ring-state.ts";
import { timingOf } from "../timing.ts";
import type { RingStatus } from "../wire.ts";
import { mayRecover } from "./absence.ts";
import { decideRecovery } from "./recovery.ts";

/** How an election differs from this one: `a` has asked the whole cluster, and the voters `b` and `c` have failed. */
interface Situation {
  readonly ring?: Partial<RingState>;
  readonly election?: Partial<Election>;
  readonly answers?: Readonly<Record<string, Partial<RingStatus>>>;
  readonly list?: Partial<InstanceListing>;
  /** Members that count as alive although they have not answered. */
  readonly silent?: readonly string[];
  readonly exited?: readonly string[];
  readonly crashed?: readonly string[];
  readonly removed?: readonly string[];
  /** When the wait for the calls of running members began. */
  readonly waitsSince?: Instant;
  /** The older members that the node has met in that wait. */
  readonly older?: string;
  /** The cause of the loss that the result must report. */
  readonly loss?: string;
}

const NAMES = ["a", "b", "c"];
const [START, EXIT, NOW] = [0, 1000, 30_000] as [Instant, Instant, Instant];
const POSITION = { historyId: 5, term: 1, version: 1, id: 1 };

function replicatedStateOf(hasDisk: boolean): ReplicatedState {
  const members = NAMES.map((name, i) => {
    const process = { id: name, hasDisk, hasExternalWork: false };
    return {
      name,
      voterId: i + 1,
      run: i + 11,
      weight: 1,
      settledWeight: 1,
      isVoter: true,
      process,
    };
  });
  return { ...emptyReplicatedState(), position: POSITION, members };
}

const LEASED = { dropsUnlisted: true, leasedUntil: (EXIT + 1) as Instant };
const DOUBT = { cause: "unlisted", names: ["c"], from: START } as const;
const NEW = { replicated: undefined };
const RESTARTED = { replicated: replicatedStateOf(true), run: 21 };
/** `a` runs on the disk of `c`. */
const RENAMED = { ...RESTARTED, voterId: 3 };
const ENDED = {
  replicated: { ...replicatedStateOf(true), members: [], prior: replicatedStateOf(true).members },
  run: 21,
};
const EVICTED = {
  ...RESTARTED,
  replicated: {
    ...replicatedStateOf(true),
    members: replicatedStateOf(true).members.map((one) =>
      one.name === "b" ? placeholderOf(one) : one,
    ),
  },
};
const EVICTED_SETTINGS = {
  isEligible: true,
  weight: 1,
  isClosing: false,
  process: EVICTED.replicated.members[1]!.process,
};
const WITNESS = { witnesses: ["c"], processes: ["c"] };
const announced = (historyId: number, term: number) => ({
  ...WITNESS,
  announcedIn: { historyId, term },
});
/** A closed replica whose ring `c` has continued. */
const OUTDATED = {
  rule: "",
  position: emptyReplicatedState().position,
  copy: { position: POSITION, epoch: 1, successors: { term: 2, names: ["c"] } },
};
const EMPTY_DISK = { rule: "", position: emptyReplicatedState().position, voterId: 0 };
const AMNESIACS = { b: { voterId: 8 }, c: { voterId: 9 } };

/** The ring was opened during a wait that ended at the time 0, and in which `a` met the older `c`. */
const CALLED = {
  ring: { ...NEW, leaderlessSince: -1 as Instant },
  answers: { b: {} },
  waitsSince: -5000 as Instant,
  older: "c",
};

const EXAMPLES: Readonly<Record<string, readonly Situation[]>> = {
  "later state": [
    {
      ring: { laterState: { name: "c", position: { ...POSITION, term: 2 } } },
      answers: { b: {} },
    },
  ],
  "new name": [
    { ring: RENAMED, answers: { b: { run: 22 } }, election: { isWide: false } },
    { ring: RENAMED, answers: { b: { run: 22 } }, election: { pending: new Set(["c"]) } },
  ],
  quorum: [
    { ring: RENAMED, answers: { b: {} }, election: { isWide: false } },
    { ring: EVICTED, answers: { b: { settings: EVICTED_SETTINGS } } },
    { answers: { b: {} } },
    { ring: RESTARTED, answers: { b: { run: 22 } }, election: { isUnrivaled: true } },
  ],
  "rival ring": [
    {
      ring: RESTARTED,
      answers: { b: { run: 22 }, c: { position: { ...POSITION, historyId: 4 } } },
    },
  ],
  restart: [
    { ring: RESTARTED, answers: { b: { run: 22 } } },
    { ring: RENAMED, answers: { b: { run: 22 } } },
  ],
  "not unanimous": [{ ring: ENDED, answers: { b: {} }, election: { pending: new Set(["c"]) } }],
  "no policy": [{ ring: { rule: "all" } }],
  "not all asked": [{ exited: ["b", "c"], election: { isWide: false } }],
  doubt: [{ ring: { doubt: DOUBT }, answers: { b: {} } }],
  "no doubt": [{ ring: { doubt: DOUBT }, answers: { c: {} } }],
  "doubt ends": [
    { ring: { doubt: DOUBT, dropsUnlisted: true }, answers: { b: {} }, loss: "unlisted" },
    {
      ring: { doubt: DOUBT },
      answers: { b: {}, c: { ...EMPTY_DISK, rule: "majority" } },
      loss: "restarted",
    },
  ],
  "outdated copies": [
    { ring: NEW, answers: { b: OUTDATED }, exited: ["c"] },
    { ring: ENDED, answers: { b: { copy: OUTDATED.copy } } },
    { ring: ENDED, answers: { b: OUTDATED, c: { ...EMPTY_DISK, isStarting: true } } },
  ],
  "continued elsewhere": [
    { ring: ENDED, answers: { b: WITNESS } },
    { ring: ENDED, answers: { b: announced(5, 2) } },
    { ring: ENDED, answers: { b: announced(6, 1) } },
    { ring: ENDED, answers: { a: { run: 21, ...announced(5, 2) }, b: announced(5, 1) } },
  ],
  "disks removed": [
    { ring: ENDED, answers: { b: { copy: OUTDATED.copy }, c: EMPTY_DISK }, loss: "restarted" },
    { ring: ENDED, answers: { b: WITNESS }, removed: ["c"], loss: "dismissed" },
  ],
  resumption: [
    { ring: ENDED, answers: { b: {} } },
    { ring: ENDED, answers: { b: announced(5, 0) } },
    { ring: ENDED, answers: { b: announced(5, 1) } },
  ],
  "successor missing": [{ answers: { b: { rule: "", witnesses: ["d"] } }, exited: ["c"] }],
  operator: [{ removed: ["b", "c"], loss: "dismissed" }],
  "voters crashed": [{ ring: LEASED, crashed: ["b"], exited: ["c"], loss: "restarted" }],
  "voters lost": [
    { ring: { ...LEASED, leasedUntil: EXIT }, exited: ["b", "c"], loss: "restarted" },
    { exited: ["b", "c"], loss: "restarted" },
    { answers: AMNESIACS, loss: "restarted" },
    { ring: { dropsUnlisted: true }, loss: "unlisted" },
  ],
  "voter missing": [
    {},
    { exited: ["b"] },
    { ring: { ...LEASED, dropsUnlisted: false }, crashed: ["b", "c"] },
    { answers: { b: AMNESIACS.b } },
    { ring: { rule: "none" }, exited: ["b", "c"] },
    { ring: { replicated: replicatedStateOf(true), dropsUnlisted: true }, exited: ["b", "c"] },
  ],
  "new without policy": [{ ring: { ...NEW, rule: "all" } }],
  "witness missing": [{ ring: NEW, answers: { b: WITNESS } }],
  minority: [{ ring: NEW }, { ring: NEW, silent: ["b", "c"] }],
  "too few": [{ ring: { ...NEW, rule: 3 }, answers: { b: {} } }],
  "too early": [{ ring: NEW, answers: { b: {} }, waitsSince: NOW }],
  "caller missing": [CALLED],
  "new ring": [
    { ...CALLED, exited: ["c"] },
    { ...CALLED, removed: ["c"], loss: "dismissed" },
    { ...CALLED, older: "bc" },
    { ...CALLED, answers: { b: { rule: "" } } },
    { ...CALLED, ring: NEW },
    { ring: NEW, answers: { b: OUTDATED }, removed: ["c"], loss: "dismissed" },
    { ring: NEW, answers: { b: OUTDATED, c: EMPTY_DISK }, loss: "restarted" },
    { ring: NEW, answers: { b: OUTDATED, c: { ...EMPTY_DISK, term: 2, isStarting: true } } },
    { ring: NEW, answers: { b: {} } },
    { ring: NEW, list: { isExact: true } },
  ],
  "ring lost": [{ ring: NEW, answers: { b: WITNESS }, exited: ["c"], loss: "restarted" }],
};

function clusterOf({
  answers = {},
  list,
  silent = [],
  exited = [],
  crashed = [],
  removed = [],
  waitsSince,
  older = "",
}: Situation): ClusterState {
  const peers = { understands: () => true, addressOf: String } as unknown as Peers;
  const cluster = new ClusterState(peers);
  const empty = { addresses: [], refusing: [], overdue: [] };
  cluster.instances.update({ askedAt: NOW, asOf: NOW, hasSelf: true, ...empty, ...list });
  for (const name of ["b", "c"]) {
    const peer = NAMES.indexOf(name) as PeerId;
    cluster.handle({ type: "peerUp", peer } as NodeSignal, name, START);
    if (!(name in answers) && !silent.includes(name))
      cluster.handle({ type: "peerDown", peer } as NodeSignal, name, EXIT);
  }
  if (waitsSince !== undefined) {
    cluster.seeds.update([]);
    cluster.seeds.startWait(waitsSince);
    for (const name of older) cluster.seeds.onMemberInWait(name, 4000);
  }
  for (const name of exited) cluster.onExit(name, name, EXIT);
  for (const name of crashed) cluster.onCrash(name, name, EXIT);
  for (const name of removed) cluster.dismiss(name, EXIT);
  return cluster;
}

function electionOf(situation: Situation): [CandidateFacts, Election] {
  const settings = { isEligible: true, weight: 1, isDormant: false };
  const disk = { wallMs: 0, hasDisk: true, saved: undefined };
  const open = {
    type: "open",
    ring: `${MAP_RING_PREFIX}map`,
    rule: "majority",
    ...settings,
    ...disk,
  } as const;
  const ring = {
    ...newRingState(open, START, new Sfc32(1)),
    voterId: 1,
    run: 11,
    replicated: replicatedStateOf(false),
    ...situation.ring,
  };
  rememberAwaited(ring, situation.removed ?? []);
  const facts = {
    self: "a",
    ring,
    cluster: clusterOf(situation),
    timing: timingOf(1000),
    now: NOW,
  };
  const status = {
    ...closedStatus(ring.name, 1, facts),
    rule: String(ring.rule),
    position: statePositionOf(ring),
    settings: ring.reported,
  };
  const answers = new Map<string, RingStatus>();
  for (const [name, answer] of Object.entries<Partial<RingStatus>>({
    a: { run: ring.run },
    ...situation.answers,
  })) {
    const i = NAMES.indexOf(name);
    answers.set(name, { ...status, voterId: i + 1, run: i + 11, ...answer });
  }
  const members = { asked: new Set(NAMES), pending: new Set<string>(), answers };
  return [
    facts,
    {
      term: 0,
      isWide: true,
      isUnrivaled: false,
      startedAt: NOW,
      ...members,
      ...situation.election,
    },
  ];
}

function decide(situation: Situation): { row: string; result: string; loss: string | undefined } {
  const [facts, election] = electionOf(situation);
  const before = structuredClone([facts, election]);
  const { row, result } = decideRecovery(facts, election, countVotes(facts, election)!);
  expect(structuredClone([facts, election]), "the decision changes no state").toEqual(before);
  return {
    row,
    result: result?.type ?? "wait",
    loss: result && "loss" in result ? result.loss?.cause : undefined,
  };
}

const SPECIFICATION = new URL("../../../../../../../docs/protocols/recovery.md", import.meta.url);
const TABLE = readFileSync(SPECIFICATION, "utf8")
  .split("## The decision")[1]!
  .split("\n")
  .filter((line) => line.startsWith("|"))
  .slice(2)
  .map((line) => {
    const cells = line.split("|").map((cell) => cell.trim());
    return { row: cells[1]!, discoveryCheck: cells[4]!, result: cells[5]! };
  });

test("every row of the table has examples", () => {
  expect(TABLE.map(({ row }) => row)).toEqual(Object.keys(EXAMPLES));
});

describe.each(TABLE)("the row $row", ({ row, discoveryCheck, result }) => {
  test.each(EXAMPLES[row] ?? [])(
    "has its result and its discovery check in example %#",
    (example) => {
      expect(decide(example)).toEqual({ row, result, loss: example.loss });
      const unanswered = {
        ...example,
        list: { ...example.list, addresses: ["unknown" as Address] },
      };
      expect(decide(unanswered).result).toBe(discoveryCheck === "" ? result : "wait");
      const early = { ...example, election: { ...example.election, startedAt: START } };
      expect(decide(early).result).toBe(discoveryCheck === "fresh" ? "wait" : result);
      const stale = { ...example, list: { ...example.list, asOf: START } };
      expect(decide(stale).result).toBe(
        discoveryCheck === "fresh" || example.list?.isExact ? "wait" : result,
      );
    },
  );
});

test("a halt is blamed on the disk only if a write is slow", () => {
  const [facts] = electionOf({});
  const { ring } = facts;
  ring.disk.asked++;
  ring.disk.askedAt = START;
  expect(haltOf({ ...facts, now: START }).missing).toEqual(["b", "c"]);
  expect(haltOf(facts).words).toContain("waits for its disk");
});

test("a candidate asks the whole cluster if voters have restarted, but not if they follow another leader", () => {
  const elsewhere = { leaderName: "d" };
  expect(mayRecover(...electionOf({ answers: AMNESIACS }))).toBe(true);
  expect(mayRecover(...electionOf({ answers: { b: elsewhere, c: elsewhere } }))).toBe(false);
  expect(mayRecover(...electionOf({}))).toBe(false);
});
