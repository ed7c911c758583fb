/**
 * Four Serf agents and four hearsay nodes in namespaces. Each fault hits one agent and one node.
 * `npm run soak` does the same for hours, beside a cluster of Serf agents only.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { isNightly } from "../scripts/gate.mjs";
import { Eight, MIXED } from "./test/eight.ts";
import { lacksNamespaces } from "./test/namespaces.ts";
import { lacksSerf } from "./test/serf.ts";
import { until } from "./test/until.ts";
import { isUsual } from "./test/usual-complaints.ts";

const isMissing = lacksNamespaces || lacksSerf;

/** One Serf agent and one hearsay node. The others have joined the first member, which stays. */
const SERF = 3;
const OURS = 7;
const REST = [0, 1, 2, 4, 5, 6];

/** A round of probes, the longest suspicion of eight (3 · 6 s at Serf's, without confirmations), gossip. */
const DETECTED_MS = 35_000;
/**
 * Gossip sometimes misses a member. The next state exchange informs it; Serf starts one every 30 s.
 */
const AGREED_MS = 75_000;

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

describe.skipIf(isMissing)("four of Serf and four of ours", () => {
  let eight!: Eight;

  beforeAll(async () => {
    eight = await Eight.start(MIXED);
  });

  afterAll(() => eight?.end());

  test("all eight agree", async () => {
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
    const [one, other] = [
      [0, 1, 4, 5],
      [2, 3, 6, 7],
    ];
    eight.partition(one as number[]);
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

  test("three hundred members more are known to all, and whoever joins hears of all of them from the other kind", async () => {
    await eight.inject(300);
    for (const place of [SERF, OURS]) eight.signal(place, "SIGKILL");
    await eight.restart(SERF, OURS - 1);
    await eight.restart(OURS, SERF - 1);
    const ms = await until("all see 308", AGREED_MS, async () => {
      const seen = await Promise.all(eight.names.map((_, place) => eight.alive(place)));
      return seen.every(({ length }) => length === 308);
    });
    console.log(`308 at all after ${seconds(ms)}`);
    expect(await eight.unopened()).toEqual([]);
  });

  test.runIf(isNightly)(
    "Serf's operators are told of nothing that its own kind would not tell them",
    async () => {
      const strange = [...eight.complaints()].filter((line) => !isUsual(line));
      console.log([...eight.complaints()].join("\n"));
      expect(strange).toEqual([]);
    },
  );
});
