import { expect, test, vi } from "vitest";
import { nodePorts } from "../../platform/index.ts";
import { HearsayNode, resolveNodeOptions } from "../../api/index.ts";
import * as whole from "../index.ts";
import * as deferred from "./deferred.ts";

const bind = "127.0.0.1:0";

test("Node and bundlers get the same exports", () => {
  const { createNode, sharedNode } = whole;
  expect({ ...deferred, createNode, sharedNode }).toEqual({ ...whole });
});

test("nodes that start together share a map that was opened before", async () => {
  const nodes = ["a", "b"].map((name) => deferred.createNode({ name, bind }));
  const [a, b] = nodes as [HearsayNode, HearsayNode];
  const [ours, theirs] = [a.map("flags"), b.map("flags")];
  try {
    await Promise.all(nodes.map((node) => node.start()));
    await b.join(a.address);
    await ours.set("dark", true, { copies: 1 });
    expect(theirs.get("dark")).toBe(true);
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
});

test("a node that is stopped while the protocols load opens nothing", async () => {
  const transport = nodePorts().transport("127.0.0.1", 0, false);
  const bound = vi.spyOn(transport, "bind");
  const node = deferred.createNode({ name: "a", transport });
  const started = node.start().catch((error: unknown) => error);
  await node.stop();
  expect(await started).toMatchObject({ code: "ERR_STATE" });
  expect(bound).not.toHaveBeenCalled();
});

test("if the protocols cannot be loaded, start rejects and nothing waits for ever", async () => {
  const engine = () => Promise.reject(new Error("no such file"));
  const node = new HearsayNode({ ...resolveNodeOptions({ name: "a", bind }), engine }, nodePorts());
  const ready = node.ready().catch((error: unknown) => error);
  await expect(node.start()).rejects.toThrow("no such file");
  expect(await ready).toMatchObject({ code: "ERR_STATE" });
});

test.each([
  [{ membership: { maxNameBytes: 2 } }, "name"],
  [{ composition: { packetBytes: 0 } }, "packetBytes"],
  [{ messaging: { reliableBytes: -1 } }, "reliableBytes"],
  [{ topics: { plumtree: { announceEveryMs: 250 } } }, "less than graftAfterMs"],
  [{ topics: { overlay: "hyparview", hyparview: { swapMs: -1 } } }, "swapMs"],
  [{ topics: { randomLinks: { unknown: 1 } } }, "no such option"],
  [{ topics: { rumor: { direction: "up" } } }, "direction"],
  [{ topics: { mail: { packetBytes: 1 } } }, "packetBytes"],
  [{ topics: { repair: { intervalMS: 100 } } }, "did you mean intervalMs?"],
  [{ topics: { ordered: { waitMS: 100 } } }, "did you mean waitMs?"],
])("createNode refuses %j before the protocols are loaded", (options, words) => {
  expect(() => deferred.createNode({ name: "long", ...options } as never)).toThrow(words);
});
