/** Sessions lose, repeat and reorder nothing, whatever happens; and each checker finds a planted fault. */
import { afterEach, describe, expect, test, vi } from "vitest";
import { SEED, seeds } from "../../../../scripts/gate.mjs";
import { Inbox } from "../../../hearsay/src/core/composition/inbox.ts";
import { Forwarder } from "../../../hearsay/src/core/composition/sessions/forwarder.ts";
import { SendQueue } from "../../../hearsay/src/core/composition/sessions/send-queue.ts";
import { VirtualCluster } from "../programs/virtual-cluster.ts";
import { sessionTrial } from "../test/session-trial.ts";
import { runCampaign } from "./program-campaign.ts";

const HOUR_MS = 3_600_000;

async function campaign(mood: "mild" | "wild", count: number, maxTries = 30) {
  const tally = { values: 0, requests: 0, breaks: 0, endings: 0, relays: 0 };
  const plan = mood === "mild" ? { nodes: [3, 6] as const, faults: [] } : {};
  const options = { ...plan, seeds: count, firstSeed: SEED, maxTries };
  await runCampaign((seed) => sessionTrial(seed, mood, tally), options);
  if (count > 100) process.stdout.write(`${mood}, ${count} seeds: ${JSON.stringify(tally)}\n`);
  return tally;
}

afterEach(() => void vi.restoreAllMocks());

test(
  "nothing fails while links break and are evicted, and a pair is cut",
  async () => {
    const { values, requests, breaks, relays } = await campaign("mild", seeds(4, 40).length);
    expect(Math.min(values, requests, breaks)).toBeGreaterThan(10);
    expect(relays).toBeGreaterThan(2);
  },
  HOUR_MS,
);

test(
  "under all faults, what does not arrive once and in order is reported",
  async () => {
    const { values, requests, breaks, endings } = await campaign("wild", seeds(8, 80).length);
    expect(Math.min(values, requests, breaks, endings)).toBeGreaterThan(5);
  },
  HOUR_MS,
);

test("values that are sent to a killed member after `down` are reported as lost", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    const troubles: string[] = [];
    a.on("trouble", ({ error }) => void troubles.push(error.message));
    let isDown = false;
    const channel = a.channel<number>("values", { down: () => void (isDown = true) });
    b.channel("values");
    await cluster.until(() => channel.members().includes("b"));
    await cluster.kill(b);
    await cluster.until(() => isDown);
    expect(a.member("b")?.state).toBe("alive");
    for (const value of [1, 2]) await channel.send("b", value);
    await cluster.until(() => a.member("b")?.state === "dead");
    expect(troubles).toEqual([expect.stringContaining("b has not confirmed the last 2 ")]);
  });
});

describe("a planted fault is found:", () => {
  /** Treats every hundredth value on a channel in another way. */
  function plant(fault: (deliver: () => void, later: (() => void)[]) => void) {
    const { posted } = Inbox.prototype;
    const held = new Map<unknown, (() => void)[]>();
    let count = 0;
    vi.spyOn(Inbox.prototype, "posted").mockImplementation(function (this: Inbox, peer, bytes) {
      const copy = bytes.slice();
      const deliver = () => posted.call(this, peer, copy);
      const isValue = bytes[1] === 0x6d && bytes[2] === 18;
      if (!isValue) return deliver();
      const later = held.get(this) ?? [];
      held.set(this, later);
      if (++count % 100 === 0) return void fault(deliver, later);
      const use = deliver();
      for (const late of later.splice(0)) late();
      return use;
    });
  }

  test("a value that comes twice", async () => {
    plant((deliver) => (deliver(), deliver()));
    await expect(campaign("mild", 3, 0)).rejects.toThrow("repeated: value");
  });

  test("a value that is overtaken", async () => {
    plant((deliver, later) => later.push(deliver));
    await expect(campaign("mild", 3, 0)).rejects.toThrow("reordered: value");
  });

  test("a value that is dropped", async () => {
    plant(() => {});
    await expect(campaign("mild", 3, 0)).rejects.toThrow("lost: value");
  });

  test("nothing is sent again on a new link", async () => {
    vi.spyOn(SendQueue.prototype, "rewind").mockImplementation(() => {});
    await expect(campaign("mild", 3, 0)).rejects.toThrow(/lost|failed/u);
  });

  test("a request counts as taken back, though it was sent", async () => {
    const posted = { tenant: 0, ticket: 0, order: 0, isBegun: false };
    vi.spyOn(SendQueue.prototype, "recall").mockReturnValue({ ...posted, bytes: Uint8Array.of(0) });
    await expect(campaign("mild", 3, 0)).rejects.toThrow("ran: ");
  });

  test("no member passes frames on", async () => {
    vi.spyOn(Forwarder.prototype, "forward").mockImplementation(() => {});
    await expect(campaign("mild", 3, 0)).rejects.toThrow("failed: ");
  });
});
