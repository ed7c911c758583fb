/** Key commands on nodes that have a secret, and secrets in the errors of `createNode`. */
import { inspect } from "node:util";
import { afterEach, expect, test } from "vitest";
import { LOOPBACK } from "../../../../../scripts/gate.mjs";
import { createNode } from "../../entry/index.ts";
import type { HearsayNode, NodeOptions } from "../../entry/index.ts";
import { keyOfSecret } from "../../runtime/platform/secret-key.ts";

const NEW = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";
const OLD = "Zr5tB8uWk2Qe7YhN1cVx4MaG9pLd6SfJ";
const KEY = new Uint8Array(32).fill(7);
const REFUSAL = /come from the secret.*"new,old" everywhere, then "new"$/u;

const nodes: HearsayNode[] = [];
afterEach(() => Promise.all(nodes.splice(0).map((node) => node.stop())));

async function start(name: string, options: Partial<NodeOptions>): Promise<HearsayNode> {
  const node = createNode({ ...LOOPBACK, name, ...options });
  nodes.push(node);
  await node.start();
  return node;
}

test("a node with a secret refuses every key command that a restart would undo", () => {
  const { keys } = createNode({ name: "a", secret: `${NEW},${OLD}` });
  const before = keys.list();
  for (const change of [
    () => keys.install(KEY),
    () => keys.use(KEY),
    () => keys.remove(keyOfSecret(NEW)),
  ]) {
    expect(change).toThrow(REFUSAL);
    expect(change).toThrow(expect.objectContaining({ code: "ERR_KEY", option: "secret" }));
  }
  keys.install(keyOfSecret(NEW));
  keys.remove(KEY);
  expect(keys.list()).toEqual(before);
  keys.use(keyOfSecret(NEW));
  expect(keys.list()[0]?.fingerprint).toBe(before[1]?.fingerprint);
});

test("a node with a secret refuses key changes from other members, and asks them for none", async () => {
  const a = await start("a", { secret: NEW });
  const b = await start("b", { encryption: { keys: [keyOfSecret(NEW)] }, seeds: [a.address] });
  await expect.poll(() => [a, b].map((node) => node.members().length)).toEqual([2, 2]);
  await expect(a.serf.keys.install(KEY)).rejects.toThrow(REFUSAL);
  await expect(a.serf.keys.use(KEY)).rejects.toThrow(REFUSAL);
  await expect(a.serf.keys.remove(keyOfSecret(NEW))).rejects.toThrow(REFUSAL);
  expect([...(await a.serf.keys.list()).keys.values()]).toEqual([2]);

  const { failed, messages } = await b.serf.keys.install(KEY);
  expect([failed, messages.get("a")]).toEqual([1, expect.stringMatching(REFUSAL)]);
  await expect(b.serf.keys.use(KEY)).rejects.toThrow("1 of 2 members have the key");
  expect(await a.serf.keys.remove(KEY)).toMatchObject({ answered: 2, failed: 0 });
});

const URL = `postgres://app:${OLD}@db.example/app`;

test.each([
  { database: URL },
  { database: { connectionString: URL } },
  { database: `postgres://db.example/app?password=${OLD}` },
  { discovery: URL },
  { seeds: [URL] },
  { bind: URL },
  { secrt: OLD },
  { secret: [OLD] },
  { secret: `${OLD},short` },
  { encryption: OLD },
  { encryption: { key: OLD } },
  { encryption: { keys: [`${OLD}!`] } },
])("the error for a misplaced secret does not show it: %#", (options) => {
  let error: unknown;
  try {
    createNode({ name: "a", bind: "127.0.0.1:0", ...options } as never);
  } catch (thrown) {
    error = thrown;
  }
  expect(error).toMatchObject({ name: "HearsayError" });
  expect(inspect(error, { depth: 9 })).not.toContain(OLD);
});
