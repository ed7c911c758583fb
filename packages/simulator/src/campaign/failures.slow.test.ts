import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { channel, NEVER } from "../../../hearsay/src/core/kernel/index.ts";
import type { Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import { runCampaign, TrialError } from "./program-campaign.ts";
import type { Trial } from "./trial.ts";

const plan = (seed: number): string => `cluster n1..n3 seed=${seed}\nrun 5s\n`;
const OPTIONS = { firstSeed: 17, seeds: 1, maxTries: 0, plan };

function fail(): never {
  throw new Error("planted");
}

function failureOf(make: () => Trial, options: Parameters<typeof runCampaign>[1] = OPTIONS) {
  return runCampaign(make, options).then(fail, (error: unknown) => error as TrialError);
}

const broken: Tenant = {
  name: "broken",
  wire: { channel: channel("q"), messages: [] },
  deadline: NEVER,
  handle: (input) => void (input.type === "signal" && fail()),
};

test.each<[string, Trial]>([
  ["a program", { program: ({ name }) => name === "n2" && fail() }],
  ["a timer", { program: ({ name }, platform) => name === "n2" && platform.setTimeout(fail, 9) }],
  [
    "a global timer",
    // Real time: none, because `globals` makes this timer virtual.
    { globals: true, program: ({ name }) => name === "n2" && setTimeout(fail, 9) },
  ],
  [
    "a subscriber",
    {
      program: async (node, platform) => {
        if (node.name === "n2") node.topic("t").subscribe(async () => fail());
        await platform.sleep("1s");
        await node.topic("t").publish(1);
      },
    },
  ],
  ["a protocol", { options: (name) => ({ tenants: () => (name === "n2" ? [broken] : []) }) }],
  ["an option", { options: (name) => (name === "n2" ? { preset: "planted" as "lan" } : {}) }],
  ["the option tenants", { options: (name) => ({ tenants: () => (name === "n2" ? fail() : []) }) }],
])("a campaign names the seed and the node if %s throws", async (_, trial) => {
  const error = await failureOf(() => trial);
  expect(error).toBeInstanceOf(TrialError);
  expect(error).toMatchObject({ seed: 17, node: "n2" });
  expect(error.message).toMatch(/^seed 17, node n2, .*planted/u);
  expect(error.timeline.filter({ kind: "failure" }).entries).toMatchObject([{ node: "n2" }]);
});

test("a failed check blames no node, and a failed reunion names a node", async () => {
  expect(await failureOf(() => ({ check: fail }))).toMatchObject({ seed: 17, node: undefined });
  const apart = await failureOf(
    () => ({ options: (name) => (name === "n4" ? { seeds: [] } : {}) }),
    {
      ...OPTIONS,
      plan: () => "cluster n1 seed=17\nadd n4\n",
    },
  );
  expect(apart.message).toMatch(/^seed 17, node n1, .*n1 sees n1 alive, but n1, n4 are running/u);
  expect((await failureOf(fail)).message).toMatch(/^seed 17: .*planted/u);
});

// The test runner has its own listeners for uncaught errors, so these trials run in a process.
test("a campaign names the seed and the node of an uncaught error, and leaves other errors alone", () => {
  const code = `
    import { runCampaign } from ${JSON.stringify(import.meta.resolve("./program-campaign.ts"))};
    const fail = () => { throw new Error("planted"); };
    const plan = () => "cluster n1..n3 seed=17\\nrun 5s\\npause n1 for 1s";
    const run = (code) => {
      const program = (node, platform) => void (node.name === "n2" && code(node, platform));
      return runCampaign(() => ({ program }), { firstSeed: 17, seeds: 1, maxTries: 3, plan });
    };
    for (const code of [
      (node, platform) => platform.sleep("1s").then(fail),
      (node) => node.requestTo("n1", "missing"),
      () => queueMicrotask(fail),
    ]) await run(code).catch((error) => console.log(error.message.slice(0, 16)));
    console.log(process.listenerCount("unhandledRejection"), process.listenerCount("uncaughtException"));
    const passing = run(() => {});
    Promise.reject(new Error("outside"));
    await passing;`;
  const args = ["--input-type=module", "-e", code];
  const { stdout, stderr, status } = spawnSync(process.execPath, args, { encoding: "utf8" });
  expect(stdout).toBe(`${"seed 17, node n2\n".repeat(3)}0 0\n`);
  expect(stderr).toContain("Error: outside");
  expect(status).toBe(1);
});

test("the timeline of a shrunk trial shows in a few lines why a write was lost", async () => {
  const make = (): Trial => {
    const stores = new Map<string, Set<string>>();
    const acknowledged: string[] = [];
    return {
      async program(node, platform) {
        const keys = new Set<string>();
        stores.set(node.name, keys);
        node.handle("put", (key: string) => void keys.add(key));
        for (let i = 0; node.name === "n1" && i < 20; i++) {
          const key = `key-${i}`;
          await platform.sleep("1s");
          // The bug: a failed write counts as a copy.
          await node.requestTo("n2", "put", key).catch(() => {});
          acknowledged.push(key);
          platform.note(`acknowledged ${key}`);
        }
      },
      check() {
        const lost = acknowledged.find((key) => stores.get("n2")?.has(key) !== true);
        if (lost !== undefined) throw new Error(lost);
      },
    };
  };
  const faults = "run 2500ms\npause n3 for 1s\npartition n1 | n2 n3\nrun 30s";
  const error = await failureOf(make, { seeds: 1, plan: () => `cluster n1..n3 seed=1\n${faults}` });
  expect(error.faults).not.toContain("pause");
  const text = new RegExp(`${(error.cause as Error).message}\\b`, "u");
  const why = error.timeline.filter({ kind: "fault" }, { text });
  expect(why.entries.length).toBeLessThan(8);
  expect(String(why)).toMatch(/partition n1 \| n2.*requestFailed "put".*acknowledged.*FAILED/su);
});
