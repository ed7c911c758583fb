import { expect, test } from "vitest";
import { Flood } from "../../../hearsay/src/gossip/flood/index.ts";
import { RumorMongering } from "../../../hearsay/src/gossip/rumor-mongering/index.ts";
import { line } from "../research/overlay/index.ts";
import { ManualNetwork } from "./manual-network.ts";

const PUBLISH = { type: "publish", topic: "t", payload: Uint8Array.of(7) } as const;

test("a rumor leaves with a tick, and arrives once when its effects are delivered", () => {
  const network = new ManualNetwork({
    nodes: ["a", "b"],
    protocol: (context) => new RumorMongering(context),
  });
  network.command("a", PUBLISH);
  const { deadline } = network.protocol("a");
  const effects = network.tick("a");
  expect(network.now).toBe(deadline);
  expect(effects).toMatchObject([{ type: "send", node: "a", to: "b" }]);
  expect(network.events("b")).toEqual([]);

  network.deliver([...effects, ...effects]);
  expect(network.events("b")).toMatchObject([{ type: "delivered", payload: PUBLISH.payload }]);
  const [own] = network.events("a");
  expect(own?.type === "delivered" && network.protocol("b").hasSeen(own)).toBe(true);
});

test("a flood moves one hop along the topology with each delivery", () => {
  const network = new ManualNetwork({
    nodes: ["a", "b", "c"],
    topology: line(3),
    protocol: (context) => new Flood(context),
  });
  const forwarded = network.deliver(network.command("a", PUBLISH));
  expect(network.events("c")).toEqual([]);
  network.deliver(forwarded);
  expect(network.events("c")).toMatchObject([{ origin: "a", hops: 2 }]);
  expect([network.tick("a"), network.now]).toEqual([[], 0]);
});

test("wrong names and unsupported effects throw", () => {
  const protocol = () => new Flood({ name: "a", epoch: 1 });
  expect(() => new ManualNetwork({ nodes: ["a", "a"], protocol })).toThrow("distinct names");
  expect(() => new ManualNetwork({ nodes: ["a"], topology: line(2), protocol })).toThrow(
    "topology",
  );
  const network: ManualNetwork = new ManualNetwork({ nodes: ["a"], protocol });
  expect(() => network.tick("b")).toThrow('no node is named "b"');
  const offer = { type: "offer", message: { type: "news" }, transmits: 1, key: "" } as const;
  expect(() => network.deliver([{ ...offer, node: "a", to: undefined }])).toThrow("in a World");
});
