/** A spy on an export needs vitest's module runner, which the quick tests do not use for the library. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { LOOPBACK } from "../../../../scripts/gate.mjs";
import type { HearsayNode } from "../api/index.ts";
import { addressPort } from "../core/kernel/index.ts";
import * as entry from "../entry/index.ts";
import * as choosing from "./auto/choose.ts";

const nodes: HearsayNode[] = [];

beforeEach(() => {
  const top = mkdtempSync(join(tmpdir(), "hearsay-process-"));
  for (const name of ["TMPDIR", "TEMP"]) vi.stubEnv(name, top);
  vi.stubEnv("HEARSAY_DISCOVERY", "local");
  vi.stubEnv("HEARSAY_BIND", undefined);
  const warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  return async () => {
    await Promise.all(nodes.splice(0).map((node) => node.stop()));
    warnings.mockRestore();
    vi.unstubAllEnvs();
    rmSync(top, { recursive: true });
  };
});

function kept(node: HearsayNode): HearsayNode {
  nodes.push(node);
  return node;
}

test("a node that has not asked for a port takes a free one if the usual one is in use", async () => {
  const first = kept(entry.createNode({ ...LOOPBACK, name: "first" }));
  await first.start();
  // The port of the first node stands for the usual one.
  const { choose } = choosing;
  const spy = vi.spyOn(choosing, "choose").mockImplementation((given, launch) => {
    const chosen = choose(given, launch);
    return { ...chosen, options: { ...chosen.options, bind: first.address } };
  });
  onTestFinished(() => spy.mockRestore());
  const { preset, membership } = LOOPBACK;
  const second = entry.createNode({ name: "second", discovery: "auto", preset, membership });
  await kept(second).start();
  expect(addressPort(second.address)).not.toBe(addressPort(first.address));
  const heard: string[] = [];
  first.on("message", ({ from }) => heard.push(from));
  await second.join(first.address);
  await second.send("first", Uint8Array.of(1));
  await expect.poll(() => heard).toEqual(["second"]);
});
