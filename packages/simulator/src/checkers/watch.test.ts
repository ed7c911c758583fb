import { expect, onTestFinished, test, vi } from "vitest";
import { Outgoing, Packet } from "../../../hearsay/src/core/composition/index.ts";
import { parseAddress } from "../../../hearsay/src/core/kernel/index.ts";
import type { MessageType } from "../../../hearsay/src/core/kernel/index.ts";
import { scenario } from "../scenario/scenario-builder.ts";
import { Codec } from "./codec.ts";
import { Convergence } from "./convergence.ts";
import { Watch } from "./watch.ts";

test("what the checker of a map finds in an event ends the scenario, with the node and the checker", () => {
  const spy = vi.spyOn(Convergence.prototype, "event").mockImplementation((node, { type }) => {
    return node === "b" && type === "mapChanged" ? "has gone back" : undefined;
  });
  onTestFinished(() => spy.mockRestore());
  const builder = scenario().cluster("a b", { maps: "on" }).run("1s").set("a", { x: 1 }).run("1s");
  expect(() => builder.play({ watch: new Watch() })).toThrow(/^convergence: b has gone back, at /);
});

test("the checker of the codec sees a packet that no node can unpack", () => {
  // The head of a compound of five messages, without them.
  const wire: MessageType = {
    type: "cut",
    prefix: [7],
    sizeOf: () => 2,
    encodeInto: (_, target, at) => (target.set([7, 5], at), at + 2),
    decode: () => ({ type: "cut" }),
  };
  const packet = new Packet(new Outgoing(wire, { type: "cut" }));
  expect(new Codec().sent({ node: "a", to: parseAddress("10.0.0.2:1"), packet })).toBe(
    "sends a packet that cannot be decoded: truncated",
  );
});
