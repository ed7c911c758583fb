/** Which nodes read the environment variables. All nodes listen on loopback. */
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { LOOPBACK } from "../../../../../scripts/gate.mjs";
import { createGossip } from "../../entry/gossip.ts";
import { createNode } from "../../entry/index.ts";
import type { HearsayNode } from "../node.ts";
import type { NodeOptions } from "../options/node-options.ts";

const SECRET = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";

beforeEach(() => {
  for (const name of Object.keys(process.env)) {
    if (name.startsWith("HEARSAY_")) vi.stubEnv(name, undefined);
  }
  vi.stubGlobal(Symbol.for("hearsay.node"), undefined);
});

afterEach(() => {
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
});

function created(options: Partial<NodeOptions>): HearsayNode {
  const node = createNode(options);
  onTestFinished(() => node.stop());
  return node;
}

test("a named node reads the variables", async () => {
  vi.stubEnv("HEARSAY_SECRET", SECRET);
  vi.stubEnv("HEARSAY_BIND", "127.0.0.1:0");
  const { preset, membership } = LOOPBACK;
  const first = created({ name: "a", preset, membership });
  await first.start();
  expect(first.describe()).toMatch(/^a is at 127\.0\.0\.1:\d+, encrypts, and waits/u);
  vi.stubEnv("HEARSAY_JOIN", first.address);
  await created({ name: "b", preset, membership }).start();
  await expect.poll(() => first.members().length).toBe(2);
});

test("a name without a variable turns off automatic discovery", () => {
  vi.stubEnv("FLY_APP_NAME", "shop");
  expect(created({ ...LOOPBACK, name: "a" }).describe()).toContain("waits to be joined");
});

test.each([
  [[], "waits to be joined"],
  [["127.0.0.1:2"], "joins the seeds 127.0.0.1:2"],
])("the options of a named node with the seeds %j override the variables", (seeds, finding) => {
  vi.stubEnv("HEARSAY_SECRET", SECRET);
  vi.stubEnv("HEARSAY_JOIN", "127.0.0.1:1");
  vi.stubEnv("HEARSAY_NAME", "other");
  const node = created({ ...LOOPBACK, name: "a", seeds, secret: false });
  expect(node.describe()).toBe(`a is not running, does not encrypt, and ${finding}.`);
});

test("a gossip node reads the secret, unless its options have one", async () => {
  const bind = "127.0.0.1:0";
  vi.stubEnv("HEARSAY_SECRET", "short");
  expect(() => createGossip({ bind })).toThrow(/^HEARSAY_SECRET: /u);
  const first = createGossip({ name: "a", bind, secret: SECRET });
  onTestFinished(() => first.stop());
  await first.start();
  vi.stubEnv("HEARSAY_SECRET", SECRET);
  const second = createGossip({ name: "b", bind });
  onTestFinished(() => second.stop());
  await second.start();
  expect((await second.join(first.address)).contacted).toHaveLength(1);
});

test("a variable that may not be read counts as unset", () => {
  const get = (_: object, name: string): string => {
    if (name === "HEARSAY_SECRET") return SECRET;
    throw new Error(`Requires env access to "${name}"`);
  };
  vi.stubGlobal("process", Object.create(process, { env: { value: new Proxy({}, { get }) } }));
  const node = created({ name: "a", bind: "0.0.0.0:0" });
  createGossip({ bind: "127.0.0.1:0" });
  vi.unstubAllGlobals();
  expect(node.describe()).toContain(", encrypts,");
});

test("HEARSAY_SECRET=false means secret: false, and overrides the file", async () => {
  vi.stubEnv("HEARSAY_SECRET", "false");
  vi.stubEnv("HEARSAY_SECRET_FILE", "missing.secret");
  const { preset, membership } = LOOPBACK;
  const options = { bind: "127.0.0.1:0", preset, membership };
  const first = created({ ...options, name: "a", secret: false });
  await first.start();
  await created({ ...options, name: "b", seeds: [first.address] }).start();
  await expect.poll(() => first.members().length).toBe(2);
  await createGossip({ name: "g", bind: "127.0.0.1:0" }).stop();
});
