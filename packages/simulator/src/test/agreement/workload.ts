/**
 * What each node of a history of agreement does: a job, keys, ticks, locks, `add`, `update`, `take` and `latest`.
 * @module
 */
import type { Ring } from "../../../../hearsay/src/coordination/rings/api/ring.ts";
import type { RingPolicy } from "../../../../hearsay/src/runtime/options/policy-option.ts";
import type { SingleRun } from "../../../../hearsay/src/coordination/locks/api/single-options.ts";
import { GROUP_PREFIX } from "../../../../hearsay/src/coordination/updates/protocol/index.ts";
import type { Actors, Turn } from "./actors.ts";
import type { Fleet, Process } from "./fleet.ts";
import type { Call } from "./linearizability.ts";
import { hasLeasedKeys } from "./setup.ts";
import type { Setup } from "./setup.ts";

/** The holders of the map agree in a group of their own. */
export const MAP_GROUP: string = `${GROUP_PREFIX}numbers`;

export interface Workplace {
  readonly setup: Setup;
  readonly fleet: Fleet;
  readonly calls: Call[];
  actorsOf(ring: "job" | "work"): Actors;
  /** A call of the map has succeeded. */
  served(process: Process, calledMs: number): void;
}

export const TICK_MS = 2000;
/** The default of `ttlMs`. */
const TICK_TTL_MS = 300_000;
/** One-time tokens wait in a queue of this length, so that faults strike between their `update` and their `take`. */
const WAITING_TOKENS = 2;
/** Nodes that ask for locks and numbers at one time, whatever the size of the cluster. */
const CALLERS = 2;
/** So many read that the leader nearly always has a read lease. */
const READERS = 6;
/** A job or a lock's holder that has lost its lease has this long to end, at the greatest drift. */
const WIND_DOWN_MS = 80;
/** Longer than a lease. */
const LONG_HOLD_MS = 9000;
const JOIN_RETRY_MS = 1000;
const TAGS = { role: "worker" };

export interface Work {
  /** By name, the rings that are open. */
  readonly rings: ReadonlyMap<string, Ring>;
  /** Closes the rings of the job and of the locks, without waiting for their holders. */
  close(): void;
  /** Opens those rings again, and asks for the job and a lock at once. */
  reopen(): Promise<void>;
}

export function work(process: Process, place: Workplace): Work {
  const { node } = process;
  const { setup } = place;
  const chosen = policyOf(process, place);
  const rebalance = setup.seed % 4 === 0;
  const rings = new Map<string, Ring>();
  const startJob = () =>
    node.single("job", (run) => runJob(process, run, place), { ...chosen, tags: TAGS, rebalance });
  const open = (): void => {
    rings.set("job", node.ring("job", { ...chosen, tags: TAGS }));
    rings.set("work", node.ring("work", { ...chosen, tags: TAGS, weightTag: "weight" }));
  };
  const lock = async (holdMs?: number): Promise<void> => {
    if (hasLeasedKeys(setup) && rings.has("work")) await takeLock(process, place, holdMs);
  };
  let job = startJob();
  open();
  void runTicks(process, rings, place);
  if (hasLeasedKeys(setup)) void repeat(process, place, lock);
  if (setup.hasMap) {
    rings.set("hearsay.maps", node.ring("hearsay.maps", chosen));
    node.map("numbers");
    void repeat(process, place, () => changeNumber(process, place));
    void repeat(process, place, () => readNumber(process, place), READERS);
  }
  return {
    rings,
    close() {
      for (const name of ["job", "work"]) {
        rings.get(name)?.close();
        rings.delete(name);
      }
    },
    async reopen() {
      open();
      void lock(LONG_HOLD_MS);
      // The name of a job is in use until its function has returned.
      await job.stop();
      if (!process.isEnding) job = startJob();
    },
  };
}

function policyOf(
  { node, platform }: Process,
  { setup: { policy, least }, fleet }: Workplace,
): { readonly policy?: RingPolicy } {
  if (policy === "arbiter") return { policy: { arbiter: fleet.arbiter.client(node, platform) } };
  if (policy === "quorum") return { policy: { quorum: least } };
  return policy === "default" ? {} : { policy };
}

/** Joins the first node, and tries again until it answers. */
export async function join(process: Process): Promise<void> {
  while (!process.isEnding) {
    if (await process.node.join("n1").catch(expectRefusal)) return;
    await process.platform.sleep(JOIN_RETRY_MS);
  }
}

/** Repeats every recent tick and every `take` of a token, so that nothing is forgotten unnoticed. */
export async function repeatCalls(process: Process, ring: Ring, place: Workplace): Promise<void> {
  const actors = place.actorsOf("work");
  const sinceMs = place.fleet.cluster.now() - TICK_TTL_MS;
  const ticks = [...actors.ticks.keys()].filter((tick) => tick * TICK_MS > sinceMs);
  await Promise.all([
    ...ticks.map(async (tick) => (await ring.once(`t${tick}`)) && actors.tick(tick, process.name)),
    ...tokensOf(place.calls, "update").map((key) => change(process, place, "take", key)),
    ...(place.setup.hasMap ? ["add-a", "add-b"] : []).map((key) =>
      change(process, place, "add", key),
    ),
  ]);
}

function tokensOf(calls: readonly Call[], f: Call["f"]): string[] {
  return calls.filter((call) => call.f === f && call.key.startsWith("token")).map(({ key }) => key);
}

async function runJob(process: Process, { signal, token }: SingleRun, place: Workplace) {
  const actors = place.actorsOf("job");
  const turn = { what: "the job", process, token, beganMs: place.fleet.cluster.now() };
  if (process.isFinished) return;
  actors.begin(turn);
  await new Promise((resolve) => signal.addEventListener("abort", resolve));
  await windDown(process, token);
  actors.turns.delete(turn);
}

async function windDown(process: Process, token: number): Promise<void> {
  // A pause has used up that time.
  if (!process.isFinished && process.stalls === 0)
    await process.platform.sleep(token % WIND_DOWN_MS);
}

/** All nodes ask for the same ticks, each a little late. */
async function runTicks(process: Process, rings: Work["rings"], { fleet, actorsOf }: Workplace) {
  const { node, platform } = process;
  for (let tick = Math.ceil(fleet.cluster.now() / TICK_MS); !process.isEnding; tick++) {
    const own = tick;
    await platform.sleep(
      Math.max(0, own * TICK_MS - fleet.cluster.now()) + 300 * platform.random(),
    );
    if (process.isEnding) return;
    const ran = (isHere: boolean) => isHere && actorsOf("work").tick(own, node.name);
    void rings.get("work")?.once(`t${own}`).then(ran);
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

async function takeLock(
  process: Process,
  { fleet: { cluster }, calls, actorsOf }: Workplace,
  holdMs?: number,
) {
  const { node, platform } = process;
  const key = platform.random() < 0.8 ? "lock-a" : "lock-b";
  const calledMs = cluster.now();
  const hold = async ({ signal, token }: SingleRun): Promise<void> => {
    if (process.isFinished) return;
    const call = { key, process: node.name, value: token, seen: null };
    calls.push({ ...call, f: "acquire", calledMs, returnedMs: cluster.now() });
    let release: Call | undefined;
    // A holder that stands still loses the lock at a time that it does not know.
    const stopped = (): void => {
      if (release !== undefined) return;
      release = { ...call, f: "release", calledMs: cluster.now(), returnedMs: null };
      calls.push(release);
    };
    const turn: Turn = { what: key, process, token, beganMs: cluster.now(), stopped };
    actorsOf("work").begin(turn);
    if (process.stalls > 0) stopped();
    await new Promise<unknown>((resolve) => {
      signal.addEventListener("abort", resolve);
      platform.setTimeout(
        () => resolve(0),
        holdMs ?? (platform.random() < 0.1 ? LONG_HOLD_MS : 300),
      );
    });
    if (signal.aborted) await windDown(process, token);
    actorsOf("work").turns.delete(turn);
    stopped();
    (release as Call).returnedMs = cluster.now();
  };
  await node.lock(key, hold, { ring: "work", timeoutMs: 8000 }).catch(expectRefusal);
}

function changeNumber(process: Process, place: Workplace): Promise<void> {
  const { platform } = process;
  const draw = platform.random();
  const suffix = platform.random() < 0.7 ? "a" : "b";
  if (draw < 0.35) return change(process, place, "add", `add-${suffix}`);
  if (draw < 0.65)
    return change(process, place, draw < 0.55 ? "update" : "take", `update-${suffix}`);
  const taken = new Set(tokensOf(place.calls, "take"));
  const key = tokensOf(place.calls, "update")
    .filter((one) => !taken.has(one))
    .at(-WAITING_TOKENS);
  if (key !== undefined) return change(process, place, "take", key);
  return change(process, place, "update", `token-${place.calls.length}`);
}

async function change(process: Process, place: Workplace, f: Call["f"], key: string) {
  const { node, platform } = process;
  const { calls } = place;
  const { cluster } = place.fleet;
  const map = node.map<number>("numbers");
  const value = f === "add" ? 1 : 1 + Math.floor(platform.random() * 1e9);
  const times = { calledMs: cluster.now(), returnedMs: null };
  const call: Call = { key, process: node.name, f, value, seen: null, ...times };
  calls.push(call);
  try {
    if (f === "add") call.seen = await map.add(key, value);
    else if (f === "take") call.seen = (await map.take(key)) ?? 0;
    else await map.update(key, (old) => ((call.seen = old ?? 0), value));
    call.returnedMs = cluster.now();
    place.served(process, call.calledMs);
  } catch (error) {
    expectRefusal(error);
    const isRefused = (error as { mayHaveRun?: boolean }).mayHaveRun === false;
    if (isRefused && !process.isFinished) calls.splice(calls.indexOf(call), 1);
  }
}

/** A read that fails has no effect, so the history leaves it out. */
async function readNumber(process: Process, { fleet: { cluster }, calls, served }: Workplace) {
  const { node, platform } = process;
  const key = platform.random() < 0.5 ? "add-a" : "update-a";
  const call = { key, process: node.name, f: "latest", value: 0, calledMs: cluster.now() } as const;
  const record = (seen = 0): void => {
    calls.push({ ...call, seen, returnedMs: cluster.now() });
    served(process, call.calledMs);
  };
  await node.map<number>("numbers").latest(key).then(record, expectRefusal);
}

/** Goes by the code, because each release has its own class of errors. */
export function expectRefusal(error: unknown): void {
  const { code } = error as { code?: string };
  if (code === undefined || code === "ERR_OPTION") throw error;
}
