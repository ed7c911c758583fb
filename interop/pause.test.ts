/**
 * Real processes are stopped with SIGSTOP and continue. Virtual time cannot show whether the
 * timers, sockets and clocks of the platform then behave as expected, nor whether Serf's do.
 *
 * A member that was silent for longer than a suspicion may be declared dead. No other member may
 * be, and the paused one must be alive everywhere soon after it continues. A busy machine can make
 * any member late, so only the nightly run checks that no other is accused.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, describe, expect, test } from "vitest";
import { isNightly, sized } from "../scripts/gate.mjs";
import { lacksSerf, SerfAgent } from "./test/serf.ts";
import { TellingProcess } from "./test/telling-process.ts";
import type { Told } from "./test/telling-process.ts";
import { until } from "./test/until.ts";

/**
 * From SIGCONT until all members see each other. A member that was declared dead learns this in its
 * next state exchange: at once after such a pause, or 15 s later if its first partner does not know
 * of it. Then it refutes by gossip, and a member that misses this needs another exchange.
 */
const BACK_MS = 45_000;

/**
 * During this time after the pause no member may be suspected: a round of probes among four
 * members, and the longest answer.
 */
const AFTERMATH_MS = 4000;

/** A pause after which timers are late. In the gate it then lasts only until the member is missed. */
const MISSED_MS = 5000;

type Running = TellingProcess | SerfAgent;

const everybody: Running[] = [];

afterAll(() => {
  for (const process of everybody) process.kill("SIGKILL");
});

async function startOurs(name: string, ...seeds: string[]): Promise<TellingProcess> {
  const process = new TellingProcess(name, { seeds });
  everybody.push(process);
  await until(`${name} has started`, 10_000, () => process.address !== undefined);
  return process;
}

async function startSerf(name: string, seed: string): Promise<SerfAgent> {
  const agent = await SerfAgent.start(name, {}, `-join=${seed}`);
  everybody.push(agent);
  return agent;
}

/** Two of each kind, all joined to the first. */
async function startMixed(): Promise<{
  readonly ours: readonly [TellingProcess, TellingProcess];
  readonly agents: readonly [SerfAgent, SerfAgent];
}> {
  const first = await startOurs("ours-1");
  const seed = first.address as string;
  const ours = [first, await startOurs("ours-2", seed)] as const;
  return { ours, agents: [await startSerf("serf-1", seed), await startSerf("serf-2", seed)] };
}

/** The members that it sees alive. */
async function alive(process: Running): Promise<string> {
  if (process instanceof TellingProcess) return (await process.look()).about;
  const members = (await process.members()).filter(({ status }) => status === "alive");
  return members
    .map(({ name }) => name)
    .toSorted()
    .join(" ");
}

/** Waits until all members see each other. */
function agreed(cluster: readonly Running[], boundMs: number): Promise<number> {
  const names = cluster.map(({ name }) => name).toSorted();
  return until(`all see ${names.join(" ")} alive`, boundMs, async () => {
    const seen = await Promise.all(cluster.map(alive));
    return seen.every((list) => list === names.join(" "));
  });
}

/**
 * Stops `sleeper` for a while. Returns the members that each hearsay node has suspected or declared
 * dead since then.
 */
async function pause(
  cluster: readonly Running[],
  sleeper: Running,
  stoppedMs: number,
): Promise<Map<string, Told[]>> {
  await agreed(cluster, BACK_MS);
  const ours = cluster.filter((process) => process instanceof TellingProcess);
  const since = ours.map(({ told }) => told.length);

  sleeper.kill("SIGSTOP");
  // Real time: the length of the fault, which may be longer.
  await sleep(sized(MISSED_MS, stoppedMs));
  await until(`${sleeper.name} is declared dead`, BACK_MS, () => {
    return ours.every((process, i) => {
      const deaths = process.accusations(since[i]).filter(({ type }) => type === "fail");
      return process === sleeper || deaths.some(({ about }) => about === sleeper.name);
    });
  });
  sleeper.kill("SIGCONT");
  const ms = await agreed(cluster, BACK_MS);
  console.log(`${sleeper.name} was back everywhere ${(ms / 1000).toFixed(1)} s after SIGCONT`);
  // Real time: accusations that come late are counted, too.
  if (isNightly) await sleep(AFTERMATH_MS);
  await agreed(cluster, BACK_MS);

  return new Map(ours.map((process, i) => [process.name, process.accusations(since[i])]));
}

/**
 * Only the sleeper may have been missed. If another member was, the message shows everything that
 * was reported about it.
 */
function expectOnly(sleeper: string, reported: readonly Told[] = []): void {
  if (isNightly) expect(reported.filter(({ about }) => about !== sleeper)).toEqual([]);
  expect(reported.map(({ about }) => about)).toContain(sleeper);
}

/**
 * Members that a hearsay node has suspected by a probe of its own, or that were declared dead.
 * Suspicions by Serf alone do not count: they are common on a busy machine and after a pause, and
 * are refuted.
 */
function blamed(reported: readonly Told[] = []): Told[] {
  return reported.filter(({ type, reason }) => type === "fail" || reason === "probeFailed");
}

describe.concurrent("stopped and going on", () => {
  test("one of ours among ours, for ten seconds: it accuses nobody, and nobody stays dead", async () => {
    const a = await startOurs("a");
    const seed = a.address as string;
    const sleeper = await startOurs("d", seed);
    const cluster = [a, await startOurs("b", seed), await startOurs("c", seed), sleeper];
    const accused = await pause(cluster, sleeper, 10_000);
    // The others missed the sleeper, as expected. No other member was missed, by the sleeper or by
    // others.
    if (isNightly) expect(accused.get("d")).toEqual([]);
    for (const name of ["a", "b", "c"]) expectOnly("d", accused.get(name));
    expect((await sleeper.look()).drops?.["lateWakeUp"]).toBeGreaterThan(0);
  });

  test.skipIf(lacksSerf)(
    "one of ours among two of each kind, for half a minute: ours blame nobody else, and all are alive again",
    async () => {
      const { ours, agents } = await startMixed();
      const [first, sleeper] = ours;
      const accused = await pause([...ours, ...agents], sleeper, 30_000);
      expectOnly(sleeper.name, blamed(accused.get(first.name)));
      if (isNightly) expect(blamed(accused.get(sleeper.name))).toEqual([]);
      expect((await sleeper.look()).drops?.["lateWakeUp"]).toBeGreaterThan(0);
    },
  );

  test.skipIf(lacksSerf)(
    "a Serf agent among two of each kind, for half a minute: ours blame nobody else, and all are alive again",
    async () => {
      const { ours, agents } = await startMixed();
      const sleeper = agents[1];
      const accused = await pause([...ours, ...agents], sleeper, 30_000);
      for (const { name } of ours) {
        expectOnly(sleeper.name, blamed(accused.get(name)));
      }
    },
  );
});
