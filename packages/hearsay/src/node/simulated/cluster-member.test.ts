/** What a node says about itself, and what it does with the troubles of its platform. */
import { expect, test } from "vitest";
import type { ManagedNode } from "../../runtime/host/managed-node.ts";
import { HearsayError } from "../../core/kernel/index.ts";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import { SILENT } from "../../runtime/host/clock.ts";
import { HearsayNode } from "../node.ts";
import { INERT_STREAM } from "../../runtime/host/transport.ts";
import { resolveNodeOptions } from "../options/resolve-options.ts";
import type { Ports } from "../../runtime/host/clock.ts";
import type { Transport, TransportListener } from "../../runtime/host/transport.ts";
import { buggy, troublesOf } from "../test/troubles.ts";

/** A cluster whose transports `change` alters. */
function clusterWith(
  change: (transport: Transport) => void,
  own: Partial<Ports> = {},
): VirtualCluster {
  return new VirtualCluster({
    makeNode: (options, ports) => {
      const transport: Ports["transport"] = (...place) => {
        const made = ports.transport(...place);
        change(made);
        return made;
      };
      return new HearsayNode(resolveNodeOptions(options), { ...ports, ...own, transport });
    },
  });
}

test("describe and readyBy follow the node from its creation to its cluster", async () => {
  const cluster = new VirtualCluster();
  const a = await cluster.launch({ name: "a" });
  const b = cluster.createNode({ name: "b", seeds: ["a"] });
  expect(b.describe()).toBe("b is not running, does not encrypt, and joins the seeds a.");
  expect(b.readyBy).toBeUndefined();
  await cluster.run(() => b.start().then(() => b.ready()));
  expect([a.readyBy, b.readyBy]).toEqual(["first", "joined"]);
  expect(a.describe()).toBe(`a is at ${a.address}, does not encrypt, and waits to be joined.`);
});

test("as an EventTarget, a node calls a listener once, or until it is removed", () => {
  const node = new VirtualCluster().createNode({ name: "a" });
  const received: string[] = [];
  const always = ({ map }: { map: string }) => received.push(`always ${map}`);
  node.addEventListener("mapReady", always);
  node.addEventListener("mapReady", () => received.push("once"), { once: true });
  for (const map of ["x", "y"]) node.dispatchEvent({ type: "mapReady", map });
  node.removeEventListener("mapReady", always);
  node.dispatchEvent({ type: "mapReady", map: "z" });
  expect(received).toEqual(["always x", "once", "always y"]);
});

test("an exception in a reader of aggregates, rings or Serf's events is a trouble", async () => {
  const cluster = new VirtualCluster();
  const a = await cluster.launch({ name: "a" });
  const troubles = troublesOf(a);
  a.aggregate("load", () => 1).subscribe(buggy);
  a.ring("work").watch(buggy);
  a.serf.on("event", buggy);
  await cluster.launch({ name: "b", seeds: ["a"] }, (b) => b.ring("work"));
  await cluster.run(() => a.serf.event("deploy"));
  await cluster.until(() => new Set(troubles).size === 3);
  expect([...new Set(troubles)].toSorted()).toEqual(
    ["a listener of Serf's event", "a watcher of a ring", "the function of an aggregate"].map(
      (what) => `ERR_HANDLER: ${what} threw: no such field`,
    ),
  );
});

test("a trouble of the transport is one of the node", async () => {
  const listeners: TransportListener[] = [];
  const cluster = clusterWith((transport) => {
    const bind = transport.bind.bind(transport);
    transport.bind = (listener) => (listeners.push(listener), bind(listener));
  });
  const troubles = troublesOf(await cluster.launch({ name: "a" }));
  listeners[0]?.trouble(new HearsayError("ERR_SOCKET", "no buffers"));
  expect(troubles).toEqual(["ERR_SOCKET: no buffers"]);
});

test.each(["closed", "reset"])("seenBy says why a member has sent no list: %s", async (why) => {
  const transports: Transport[] = [];
  const cluster = clusterWith((transport) => transports.push(transport));
  const [a, b] = await cluster.form(["a", "b"]);
  (transports[0] as Transport).open = (_, listener) => {
    cluster.setTimeout(() => (why === "closed" ? listener.ended() : listener.failed("reset")), 1);
    return INERT_STREAM;
  };
  await expect(cluster.run(() => a.seenBy("b"))).rejects.toMatchObject({
    code: "ERR_JOIN",
    message: `b at ${b.address} sent no list: ${why}`,
  });
});

test("with closeOnSignals, a signal makes the node leave, and a failure of that is logged", async () => {
  const signals = new Set<ManagedNode>();
  const onSignal = (node: ManagedNode) => (signals.add(node), () => void signals.delete(node));
  const breakClose = (transport: Transport): void => {
    const close = transport.close.bind(transport);
    transport.close = () => close().then(buggy);
  };
  const cluster = clusterWith(breakClose, { onSignal });
  const warnings: unknown[] = [];
  const logger = { ...SILENT, warn: (_: unknown, message: unknown) => void warnings.push(message) };
  const [, b] = await cluster.form(["a", "b"], (name) => ({
    logger,
    closeOnSignals: name === "a",
  }));
  expect(signals.size).toBe(1);
  for (const node of signals) node.close(node.closeTimeoutMs);
  await cluster.until(() => b.member("a")?.state === "left" && warnings.includes("no such field"));
  expect(signals.size).toBe(0);
});
