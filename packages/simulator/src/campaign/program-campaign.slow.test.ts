/** Campaigns for programs and protocols of users. */
import { expect, test } from "vitest";
import type { Command, Message, Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import type { HearsayNode } from "../../../hearsay/src/node/node.ts";
import { Toy } from "../test/toy-tenant.ts";
import { runCampaign, TrialError } from "./program-campaign.ts";
import type { ProgramCampaignOptions } from "./program-campaign.ts";
import { planTrial } from "./trial-plan.ts";
import { runTrial } from "./trial.ts";
import type { Trial } from "./trial.ts";

const options = { preset: "local" } as const;

async function failureOf(make: () => Trial, settings: ProgramCampaignOptions): Promise<TrialError> {
  try {
    await runCampaign(make, settings);
  } catch (error) {
    if (error instanceof TrialError) return error;
    throw error;
  }
  throw new Error("expected a trial to fail");
}

/** Any node closes the shop, and in the end it is closed everywhere. */
const shop = (): Trial => ({
  options,
  program: (node) => (node.name === "n1" ? node.map("flags").set("closed", true) : undefined),
  check: (cluster) => {
    const isClosed = (node: HearsayNode): boolean => node.map("flags").get("closed") === true;
    return cluster.until(() => cluster.nodes.every(isClosed));
  },
});

test("a right program passes, and the report counts its faults", async () => {
  const faults = [
    "partition",
    "loss",
    "pause",
    "crash",
    "restart",
    "leave",
    "newcomer",
    "fullDisk",
  ];
  const report = await runCampaign(shop, { seeds: 12, faults });
  expect(report.seeds).toBe(12);
  expect(report.virtualMs).toBeGreaterThan(60_000);
  expect(Object.keys(report.faults)).toEqual(expect.arrayContaining(["partition", "kill", "disk"]));
});

test("a program that trusts the wall clock fails, and one step of a clock is left of its faults", async () => {
  const lease = (): Trial => ({
    options,
    program: async (node, platform) => {
      const until = platform.wallMs() + 600_000;
      for (;;) {
        if (platform.wallMs() > until) throw new Error(`${node.name} has lost its lease`);
        await platform.sleep("1s");
      }
    },
  });
  const error = await failureOf(lease, { seeds: 200, firstSeed: 1, nodes: [3, 3] });
  expect(error.code).toBe("ERR_TRIAL");
  expect(error.message).toMatch(
    /^seed \d+, node (n\d), while faults were being injected: \1 has lost its lease\n/u,
  );
  expect(error.faults).toMatch(/^cluster n1..n3 seed=\d+\nclock n\d \+1h\nrun \d+ms\n$/u);
  const again = await runTrial(lease(), error.faults);
  expect(again).toMatchObject({ phase: "program", fingerprint: error.report.fingerprint });
});

test("a protocol that sends its updates once fails where a datagram can be lost", async () => {
  const toldOnce = (): Trial => {
    const received = new Set(["n1"]);
    return {
      options: { ...options, tenants: () => [new Toy() as Tenant<Message, Command>] },
      program: async (node, platform) => {
        node.on("tenant", ({ event }) => {
          if ("text" in event && String(event.text).startsWith("note 7 ")) received.add(node.name);
        });
        if (node.name !== "n1") return;
        await platform.sleep("3s");
        for (const { address } of node.members()) {
          node.command("toy", { type: "tell", to: address, n: 7 });
        }
      },
      check: (cluster) => cluster.until(() => received.has("n2"), { within: "10s" }),
    };
  };
  expect(await runCampaign(toldOnce, { seeds: 5, nodes: [2, 2], faults: ["drift"] })).toBeDefined();
  const { faults, report } = await failureOf(toldOnce, { nodes: [2, 2], faults: ["partition"] });
  expect(report.phase).toBe("check");
  expect(faults.match(/^(?!run|cluster|calm)\w+.*/gmu)).toHaveLength(1);
});

test("the same seed has the same faults, and only those that are asked for", () => {
  expect(planTrial(7)).toBe(planTrial(7));
  for (let seed = 1; seed < 50; seed++) {
    expect(planTrial(seed, { nodes: [1, 1] })).toMatch(/^cluster n1..n1 /u);
    const verbs = planTrial(seed, { faults: ["crash", "restart"] }).match(/^\w+/gmu);
    expect(["cluster", "kill", "restart", "run", "calm"]).toEqual(expect.arrayContaining(verbs!));
  }
  expect(() => planTrial(1, { faults: ["fire"] })).toThrow(
    /faults: expected names from this list: .*crash/u,
  );
  expect(() => planTrial(1, { nodes: [0, 3] })).toThrow(/nodes/u);
});

test("partial faults are drawn by default and by name", () => {
  const plans = Array.from({ length: 60 }, (_, seed) => planTrial(seed)).join("");
  const lines = {
    silence: /^silence n/mu,
    blackhole: /^blackhole n/mu,
    heavyLoss: /^loss n/mu,
    flap: /^flap n/mu,
    stall: /^stall n/mu,
  };
  for (const [name, line] of Object.entries(lines)) {
    expect(plans).toMatch(line);
    expect(planTrial(1, { faults: [name] })).toMatch(line);
  }
});
