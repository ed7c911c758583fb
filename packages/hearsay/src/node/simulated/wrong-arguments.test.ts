/** A wrong argument is refused at once, with a code and a remedy. */
import { expect, test } from "vitest";
import { PushSum } from "../../entry/aggregation.ts";
import { RumorMongering } from "../../entry/broadcast.ts";
import { bytes, channelMessage, list, mapOf, optional, record, text } from "../../entry/codec.ts";
import { channel } from "../../entry/kernel.ts";
import { HyParView, PeerSampling } from "../../entry/overlay.ts";
import { readRecording } from "../../entry/recording.ts";
import { replayNode } from "../../entry/runtime.ts";
import { ManualNetwork, simulateBroadcast, VirtualCluster } from "../../entry/sim.ts";
import type { HearsayNode } from "../node.ts";

/** Passes a value as a program without types would. */
const wrong = (value?: unknown): never => value as never;
const refusal = (remedy: string) => ({
  code: "ERR_OPTION",
  message: expect.stringContaining(remedy),
});

const BY_NAME: Record<string, (node: HearsayNode, name: string) => Promise<unknown>> = {
  forceLeave: (node, name) => node.forceLeave(name),
  ping: (node, name) => node.ping(name),
  seenBy: (node, name) => node.seenBy(name),
  send: (node, name) => node.send(name, Uint8Array.of(1)),
  requestTo: (node, name) => node.requestTo(name, "h", 1),
  streamFrom: async (node, name) => node.streamFrom(name, "h", 1).next(),
};

test.each(Object.entries(BY_NAME))("%s refuses what is not a known name", async (_, call) => {
  const cluster = new VirtualCluster();
  const [a] = await cluster.form(["a", "b"]);
  const troubles: unknown[] = [];
  a.on("trouble", ({ error }) => troubles.push(error));
  const failure = (name: unknown) =>
    cluster.run(() => call(a, wrong(name)).catch((e: unknown) => e));
  for (const name of [undefined, null, 5, a.member("b")]) {
    expect(await failure(name)).toMatchObject(refusal("member.name"));
  }
  for (const name of ["", "x".repeat(70_000)]) {
    expect(await failure(name)).toMatchObject({ code: "ERR_UNKNOWN_MEMBER" });
  }
  expect(troubles).toEqual([]);
});

const q = channel("q");
const simulate = (protocol: unknown) =>
  simulateBroadcast({ topology: 3, protocol: wrong(protocol) });
const launch = (Protocol: new (options: never) => unknown) =>
  new VirtualCluster().launch({
    name: "a",
    tenants: (context) => [wrong(new Protocol(wrong(context)))],
  });
const FACTORY = "(context) => new RumorMongering(context)";

test.each<[string, () => unknown, string]>([
  ["a kind of 300", () => channelMessage(q, 300, "a", {}), "0..255"],
  ["a message without a channel", () => channelMessage(wrong(), 1, "a", {}), "channel()"],
  ["a message without fields", () => channelMessage(q, 1, "a", wrong()), "{ key: text(64) }"],
  [
    "a string as a field",
    () => channelMessage(q, 1, "a", wrong({ x: "text" })),
    "x: expected a field",
  ],
  ["a function as a field", () => record(wrong({ x: text })), "x: expected a field"],
  ["text(-1)", () => text(-1), "maxBytes"],
  ["bytes()", () => bytes(wrong()), "maxBytes"],
  ["list()", () => list(wrong(), wrong()), "text(64)"],
  ["a list without a limit", () => list(text(1), wrong()), "maxCount"],
  ["a map without a limit", () => mapOf(text(1), wrong(), 1), "maxEntries"],
  ["optional()", () => optional(wrong()), "text(64)"],
  [
    "metadataOf(name)",
    () => new VirtualCluster().createNode({ name: "a" }).metadataOf(wrong("a")),
    "node.member(name)",
  ],
  ["a partition of names", () => new VirtualCluster().partition(wrong("a"), wrong("b")), '["a"]'],
  ["replayNode(text)", () => replayNode(wrong("x")), "readRecording(text)"],
  ["readRecording(bytes)", () => readRecording(wrong(Uint8Array.of(1))), '"utf8"'],
  ["simulateBroadcast()", () => simulateBroadcast(wrong()), FACTORY],
  ["a broadcast without a protocol", () => simulate(undefined), FACTORY],
  ["a class as a protocol", () => simulate(RumorMongering), FACTORY],
  ["a protocol that returns nothing", () => simulate(() => {}), FACTORY],
  [
    "a class in a ManualNetwork",
    () => new ManualNetwork({ nodes: ["a"], protocol: wrong(RumorMongering) }),
    FACTORY,
  ],
  ["new PushSum(context)", () => launch(PushSum), 'aggregate: "load"'],
  ["new HyParView(context)", () => launch(HyParView), "self: { name"],
  ["new PeerSampling(context)", () => launch(PeerSampling), "self: { name"],
])("%s is refused", async (_, call, remedy) => {
  await expect(Promise.try(call)).rejects.toMatchObject(refusal(remedy));
});

test("launch resolves while its program still runs", async () => {
  const cluster = new VirtualCluster();
  let isDone = false;
  await cluster.launch({ name: "a" }, async () => {
    await cluster.sleep("1s");
    isDone = true;
  });
  expect(isDone).toBe(false);
  await cluster.until(() => isDone);
});
