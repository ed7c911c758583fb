/** Snapshots that a node of 0.1 has written. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createNode } from "../../../entry/index.ts";

/** `x` is 1, `y` was deleted, `z` is "three"; ann has milk, bob was deleted; the tag `new`; 5 hits. */
const FILES = {
  "%7Eor%7Ecarts.map":
    "68736d61700a02000000145256b81c0092a97e6f727e6361727473cf000001a29f6c82b70000004ebf74d47701939192a961673766346d33" +
    "77749400000000009295a3616e6e0001cf000d14fb641478009290a85b226d696c6b225d95a3626f620003cf000d14fb6414c000929192a9" +
    "61673766346d33777402c000000012ff06ad5e02939192a961673766346d3377749200020090",
  "%7Eset%7Etags.map":
    "68736d61700a0200000014b853b3460092a97e7365747e74616773cf000001a29f6c82c20000002848dd7fd901939192ab31687838626864" +
    "31636c75920000009195a36e65770001cf000d14fb6414c8009290a10100000014f0b1fcfc02939192ab3168783862686431636c75920000" +
    "0090",
  "%7Esum%7Ehits.map":
    "68736d61700a02000000140d70b2500092a97e73756d7e68697473cf000001a29f6c82cf00000021d1c962f401939192a966627479757262" +
    "6e39920000009195a9666274797572626e390001010500000012249ee72702939192a9666274797572626e399200000090",
  "flags.map":
    "68736d61700a02000000109b42f0b50092a5666c616773cf000001a29f6c82a50000004adb7537ee01939192aa3169376f6f696a76703894" +
    "00000001009395a1780001cf000d14fb64144800a13195a1790003cf000d14fb64147000c095a17a0004cf000d14fb64147001a722746872" +
    "65652200000013216daacc02939192aa3169376f6f696a7670389200030090",
};

test("snapshots of 0.1 open, of each kind", async () => {
  const directory = mkdtempSync(join(tmpdir(), "hearsay-"));
  for (const [file, hex] of Object.entries(FILES)) {
    writeFileSync(join(directory, file), Buffer.from(hex, "hex"));
  }
  const troubles: unknown[] = [];
  const node = createNode({ name: "a", bind: "127.0.0.1:0", maps: { snapshots: directory } });
  node.on("trouble", ({ error }) => troubles.push(error));
  await node.start();
  try {
    const flags = node.map("flags");
    const carts = node.map("carts", { conflict: "observed-remove" });
    const [tags, hits] = [node.set("tags"), node.counter("hits")];
    for (const shared of [flags, carts, tags, hits]) await shared.ready();
    expect(Object.fromEntries(flags.entries())).toEqual({ x: 1, z: "three" });
    expect([...carts.entries()]).toEqual([["ann", ["milk"]]]);
    expect([...tags.values()]).toEqual(["new"]);
    expect(hits.value).toBe(5);
    expect(troubles).toEqual([]);
  } finally {
    await node.stop();
    rmSync(directory, { recursive: true });
  }
});
