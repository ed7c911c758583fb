/**
 * What each node of a history of agreement does: a job, keys, ticks, locks, `add`, `update`, `take` and `latest`.
 * @module
 */
import { HearsayError } from "../../../../hearsay/src/core/kernel/index.ts";
import type { Group } from "../../../../hearsay/src/api/agreement/group.ts";
import { Groups } from "../../../../hearsay/src/api/agreement/groups.ts";
import type { Ring, RingPolicy, SingleRun } from "../../../../hearsay/src/api/index.ts";
import { GROUP_PREFIX } from "../../../../hearsay/src/protocols/maps/updates/index.ts";
import type { Actors, Turn } from "./actors.ts";
import type { Fleet, Process } from "./fleet.ts";
import type { Call } from "./linearizability.ts";
import type { Setup } from "./setup.ts";

/** The holders of the map agree in a group of their own. */
export const MAP_GROUP: string = `${GROUP_PREFIX}numbers`;

export interface Workplace {
  readonly setup: Setup;
  readonly fleet: Fleet;
  readonly calls: Call[];
  actorsOf(ring: "job" | "work"): Actors;
  opened(process: Process, group: Group, ring?: Ring): void;
}

export const TICK_MS = 2000;
/** Nodes that ask for locks and numbers at one time, whatever the size of the cluster. */
const CALLERS = 2;
/** So many read that the leader nearly always has a read lease. */
const READERS = 6;
/** A job that has lost its lease has this long to end, at the greatest drift. */
const WIND_DOWN_MS = 80;
const TAGS = { role: "worker" };

export function work(process: Process, place: Workplace): void {
  const { node, platform } = process;
  const { setup, fleet } = place;
  const policy: RingPolicy =
    setup.policy === "arbiter"
      ? { arbiter: fleet.arbiter.client(node, platform) }
      : setup.policy === "quorum"
        ? { quorum: setup.least }
        : setup.policy;
  const rebalance = setup.seed % 4 === 0;
  node.single("job", (run) => runJob(process, run, place), { policy, tags: TAGS, rebalance });
  place.opened(process, node.ring("job").group);
  const ring = node.ring("work", { policy, tags: TAGS, weightTag: "weight" });
  place.opened(process, ring.group, ring);
  void runTicks(process, ring, place);
  if (policy !== "all") void repeat(process, place, () => takeLock(process, place));
  if (!setup.hasMap) return;
  place.opened(process, node.ring("hearsay.maps", { policy }).group);
  place.opened(
    process,
    groupOf(() => node.map("numbers")),
  );
  void repeat(process, place, () => changeNumber(process, place));
  void repeat(process, place, () => readNumber(process, place), READERS);
}

/** The group that a call opens. A map does not show its own. */
function groupOf(act: () => unknown): Group {
  const { open } = Groups.prototype;
  let group: Group | undefined;
  Groups.prototype.open = function (...given) {
    return (group = open.apply(this, given));
  };
  try {
    act();
  } finally {
    Groups.prototype.open = open;
  }
  if (group?.name !== MAP_GROUP) throw new Error("the map has opened no group");
  return group;
}

async function runJob(process: Process, { signal, token }: SingleRun, place: Workplace) {
  const actors = place.actorsOf("job");
  const turn = { what: "the job", process, token };
  if (process.isOver) return;
  actors.begin(turn);
  await new Promise((resolve) => signal.addEventListener("abort", resolve));
  // A pause has used up that time.
  if (!process.isOver && process.stalls === 0) await process.platform.sleep(token % WIND_DOWN_MS);
  actors.turns.delete(turn);
}

/** All nodes ask for the same ticks, each a little late. */
async function runTicks(process: Process, ring: Ring, { fleet, actorsOf }: Workplace) {
  const { node, platform } = process;
  for (let tick = Math.ceil(fleet.cluster.now() / TICK_MS); !process.isEnding; tick++) {
    const own = tick;
    await platform.sleep(
      Math.max(0, own * TICK_MS - fleet.cluster.now()) + 300 * platform.random(),
    );
    if (process.isEnding) return;
    const ran = (isHere: boolean) => isHere && actorsOf("work").tick(own, node.name);
    void ring.once(`t${own}`).then(ran);
  }
}

async function repeat(
  process: Process,
  { setup }: Workplace,
  act: () => Promise<void>,
  callers = CALLERS,
) {
  const { platform } = process;
  for (;;) {
    await platform.sleep((platform.random() * 2000 * setup.nodes) / callers);
    if (process.isEnding) return;
    await act();
  }
}

async function takeLock(process: Process, { fleet: { cluster }, calls, actorsOf }: Workplace) {
  const { node, platform } = process;
  const key = platform.random() < 0.8 ? "lock-a" : "lock-b";
  const calledMs = cluster.now();
  const hold = async ({ signal, token }: SingleRun): Promise<void> => {
    if (process.isOver) return;
    const call = { key, process: node.name, value: token, seen: null };
    calls.push({ ...call, f: "acquire", calledMs, returnedMs: cluster.now() });
    let release: Call | undefined;
    // A holder that stands still loses the lock at a time that it does not know.
    const stopped = (): void => {
      if (release !== undefined) return;
      release = { ...call, f: "release", calledMs: cluster.now(), returnedMs: null };
      calls.push(release);
    };
    const turn: Turn = { what: key, process, token, stopped };
    actorsOf("work").begin(turn);
    if (process.stalls > 0) stopped();
    await new Promise<unknown>((resolve) => {
      signal.addEventListener("abort", resolve);
      platform.setTimeout(() => resolve(0), platform.random() < 0.1 ? 9000 : 300);
    });
    actorsOf("work").turns.delete(turn);
    stopped();
    (release as Call).returnedMs = cluster.now();
  };
  await node.lock(key, hold, { ring: "work", timeoutMs: 8000 }).catch(expectRefusal);
}

async function changeNumber(process: Process, { setup, fleet: { cluster }, calls }: Workplace) {
  const { node, platform } = process;
  const map = node.map<number>("numbers");
  const draw = platform.random();
  const f = draw < 0.5 ? "add" : draw < 0.8 || setup.policy === "all" ? "update" : "take";
  const key = `${f === "add" ? "add" : "update"}-${platform.random() < 0.7 ? "a" : "b"}`;
  const value = f === "add" ? 1 : 1 + Math.floor(platform.random() * 1e9);
  const times = { calledMs: cluster.now(), returnedMs: null };
  const call: Call = { key, process: node.name, f, value, seen: null, ...times };
  calls.push(call);
  try {
    if (f === "add") call.seen = await map.add(key, value);
    else if (f === "take") call.seen = (await map.take(key)) ?? 0;
    else await map.update(key, (old) => ((call.seen = old ?? 0), value));
    call.returnedMs = cluster.now();
  } catch (error) {
    expectRefusal(error);
    const isRefused = (error as { mayHaveRun?: boolean }).mayHaveRun === false;
    if (isRefused && !process.isOver) calls.splice(calls.indexOf(call), 1);
  }
}

/** A read that fails has no effect, so the history leaves it out. */
async function readNumber({ node, platform }: Process, { fleet: { cluster }, calls }: Workplace) {
  const key = platform.random() < 0.5 ? "add-a" : "update-a";
  const call = { key, process: node.name, f: "latest", value: 0, calledMs: cluster.now() } as const;
  const record = (seen = 0): void => void calls.push({ ...call, seen, returnedMs: cluster.now() });
  await node.map<number>("numbers").latest(key).then(record, expectRefusal);
}

function expectRefusal(error: unknown): void {
  if (!(error instanceof HearsayError) || error.code === "ERR_OPTION") throw error;
}
