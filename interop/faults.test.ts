/**
 * Four Serf agents and four hearsay nodes in namespaces, or two of each in the gate. Each fault hits one agent and one node.
 * `npm run soak` does the same for hours, beside a cluster of Serf agents only.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { isNightly, sized } from "../scripts/gate.mjs";
import { Eight, MIXED } from "./test/eight.ts";
import type { Kind } from "./test/eight.ts";
import { lacksNamespaces } from "./test/namespaces.ts";
import { lacksSerf } from "./test/serf.ts";
import { until } from "./test/until.ts";
import { isUsual } from "./test/usual-complaints.ts";

const isMissing = lacksNamespaces || lacksSerf;

const KINDS = sized<readonly Kind[]>(["serf", "serf", "ours", "ours"], MIXED);
const PLACES = [...KINDS.keys()];
/** One Serf agent and one hearsay node. The others have joined the first member, which stays. */
const SERF = KINDS.lastIndexOf("serf");
const OURS = KINDS.lastIndexOf("ours");
const REST = PLACES.filter((place) => place !== SERF && place !== OURS);

/** A round of probes, the longest suspicion of eight (3 · 6 s at Serf's, without confirmations), gossip. */
const DETECTED_MS = 35_000;
/**
 * Gossip sometimes misses a member. The next state exchange informs it; Serf starts one every 30 s.
 */
const AGREED_MS = 75_000;

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

/** Waits until each member sees so many alive. */
function allSee(eight: Eight, count: number): Promise<number> {
  return until(`all see ${count}`, AGREED_MS, async () => {
    const seen = await Promise.all(eight.names.map((_, place) => eight.alive(place)));
    return seen.every(({ length }) => length === count);
  });
}

// The further members refute nothing, so one late answer would be a death for good.
test.skipIf(isMissing)("each kind hears of three hundred members from the other", async () => {
  const pair = await Eight.start(["serf", "ours"], { isPatient: true });
  onTestFinished(() => pair.end());
  await pair.agreed(AGREED_MS);
  await pair.inject(300);
  await allSee(pair, 302);
  for (const place of [0, 1]) {
    pair.signal(place, "SIGKILL");
    await pair.restart(place, 1 - place);
    await allSee(pair, 302);
  }
  expect(await pair.unopened()).toEqual([]);
});

describe.skipIf(isMissing)("as many of Serf as of ours", () => {
  let eight!: Eight;

  beforeAll(async () => {
    eight = await Eight.start(KINDS);
  });

  afterAll(() => eight?.end());

  test("all agree", async () => {
    console.log(`agreed after ${seconds(await eight.agreed(AGREED_MS))}`);
  });

  test("keys are changed in three rounds, and nobody is lost", async () => {
    const before = eight.deaths();
    await eight.rotate();
    // Real time: a key that is missing somewhere would cost a member meanwhile.
    if (isNightly) await sleep(2000);
    await eight.agreed(AGREED_MS);
    expect(await eight.unopened()).toEqual([]);
    if (isNightly) expect(eight.deaths()).toEqual(before);
  });

  // With the profile `local` a refutation is sent only twice and can miss a member, also among Serf agents alone.
  test.runIf(isNightly)(
    "one in ten packets lost: of three periods, one passes without a false death",
    async () => {
      const deaths = (): number => eight.deaths().serf + eight.deaths().ours;
      const periods: number[] = [];
      while (periods.length < 3 && !periods.includes(0)) {
        const before = deaths();
        eight.lose(10);
        // Real time: the length of the fault.
        await sleep(8000);
        eight.heal();
        periods.push(deaths() - before);
        await eight.agreed(AGREED_MS);
      }
      expect(periods).toContain(0);
    },
  );

  test("one of each stopped, and going on: all see all again", async () => {
    for (const place of [SERF, OURS]) eight.signal(place, "SIGSTOP");
    // Real time: the length of the fault, which may be longer.
    await sleep(6000);
    for (const place of [SERF, OURS]) eight.signal(place, "SIGCONT");
    console.log(`agreed ${seconds(await eight.agreed(AGREED_MS))} after SIGCONT`);
  });

  test("a partition longer than any suspicion heals", async () => {
    const one = PLACES.filter((place) => place % 2 === 0);
    const other = PLACES.filter((place) => place % 2 === 1);
    eight.partition(one);
    const both = [one, other].map((side) => eight.agreed(DETECTED_MS, side));
    for (const ms of await Promise.all(both)) console.log(`one side alone after ${seconds(ms)}`);
    eight.heal();
    console.log(`healed ${seconds(await eight.agreed(AGREED_MS))} after the cut`);
  });

  test("one of each killed is found out by all, and comes back", async () => {
    for (const place of [SERF, OURS]) eight.signal(place, "SIGKILL");
    console.log(`found out after ${seconds(await eight.agreed(DETECTED_MS, REST))}`);
    for (const place of [SERF, OURS]) await eight.restart(place);
    console.log(`back after ${seconds(await eight.agreed(AGREED_MS))}`);
  });

  test("one of each that leaves comes back at another address", async () => {
    await Promise.all([SERF, OURS].map((place) => eight.leave(place)));
    await eight.agreed(DETECTED_MS, REST);
    for (const place of [SERF, OURS]) await eight.restartElsewhere(place);
    console.log(`at another address after ${seconds(await eight.agreed(AGREED_MS))}`);
  });

  test.runIf(isNightly)(
    "three hundred members more are known to all, and whoever joins hears of all of them from the other kind",
    async () => {
      await eight.inject(300);
      for (const place of [SERF, OURS]) eight.signal(place, "SIGKILL");
      await eight.restart(SERF, OURS - 1);
      await eight.restart(OURS, SERF - 1);
      console.log(`308 at all after ${seconds(await allSee(eight, 308))}`);
      expect(await eight.unopened()).toEqual([]);
    },
  );

  test.runIf(isNightly)(
    "Serf's operators are told of nothing that its own kind would not tell them",
    async () => {
      const strange = [...eight.complaints()].filter((line) => !isUsual(line));
      console.log([...eight.complaints()].join("\n"));
      expect(strange).toEqual([]);
    },
  );
});
