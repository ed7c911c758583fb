/** Every exported call of every adapter refuses an option that it does not know. */
import { readdirSync } from "node:fs";
import type { HearsayNode } from "hearsay";
import { expect, test } from "vitest";
import { createTransporter } from "../entry/moleculer.ts";
import { inVirtualTime } from "../test/cluster.ts";

type Create = (...args: unknown[]) => unknown;

const UNKNOWN = { noSuchOption: true };
const REFUSAL = { code: "ERR_OPTION", message: expect.stringContaining("noSuchOption") };
const RUNNER = { host: "web-1.example", port: 1 };
/** rate-limiter-flexible's adapter passes its options on to the base class of that framework. */
const ENTRIES = readdirSync(new URL("../entry/", import.meta.url)).filter(
  (file) => file !== "rate-limiter-flexible.ts",
);

/** Returns the wrong calls of a function. The address of a runner is a value of Effect. */
function wrongCalls(name: string, create: Create, node: HearsayNode): (() => unknown)[] {
  if (name === "default") return [() => create(UNKNOWN)];
  if (name === "createRunners") return [() => create(UNKNOWN, RUNNER)];
  const calls = [() => create(node, UNKNOWN)];
  // These functions need their framework before they create a node.
  const isDeferred = name === "createTransporter" || name === "createCacheHandler";
  return isDeferred ? calls : [...calls, () => create(UNKNOWN)];
}

test.each(ENTRIES)("the calls of %s refuse unknown options", async (file) => {
  const exported = (await import(`../entry/${file.slice(0, -3)}.ts`)) as Record<string, Create>;
  // Only the adapters call the constructors of the exported classes.
  const functions = Object.entries(exported).filter(([name]) => /^[a-z]/u.test(name));
  expect(functions).not.toEqual([]);
  await inVirtualTime(async (cluster) => {
    const node = await cluster.launch({ name: "a" });
    for (const [name, create] of functions) {
      for (const call of wrongCalls(name, create, node)) {
        await expect((async () => call())(), `${name}: ${call}`).rejects.toMatchObject(REFUSAL);
      }
      if (!/Store$|Driver$/u.test(name)) continue;
      const adapter = create(node) as { ready?: Create };
      if (adapter.ready) await expect(adapter.ready(UNKNOWN), name).rejects.toMatchObject(REFUSAL);
    }
  });
});

test("moleculer's transporter refuses a name for its node", () => {
  expect(() => createTransporter({ name: "web" } as never)).toThrow("nodeID");
});
