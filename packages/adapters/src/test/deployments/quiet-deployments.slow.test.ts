/**
 * A deployment without a fault reports nothing, and a fault is still reported.
 * The seed chooses the size, the latency, the provider, the timing of the signals, and whether there is a database.
 */
import type { HearsayNode } from "hearsay";
import type { VirtualCluster } from "hearsay/sim";
import { expect, onTestFinished, test } from "vitest";
import { seeds } from "../../../../../scripts/gate.mjs";
import { connect, serverOn } from "../../socket.io/test/servers.ts";
import { inVirtualTime } from "../cluster.ts";
import { quietPlanOf, runQuietly } from "./quiet-trial.ts";

/** A new instance answers an `up` event of a server that has already closed. */
const LATE_UP = 18;
/** The provider still lists the instances that the last instance has seen leave. */
const LATE_LIST = 33;

test.each(seeds(2, 500, [LATE_UP, LATE_LIST]))("nothing is reported: seed %i", async (seed) => {
  const warnings: string[] = [];
  const onWarning = ({ message }: Error): void => void warnings.push(message);
  process.on("warning", onWarning);
  onTestFinished(() => void process.off("warning", onWarning));
  const plan = quietPlanOf(seed);
  const { reports, calls, story } = await runQuietly(plan, seed);
  await new Promise((resolve) => setImmediate(resolve));
  expect([...reports, ...warnings], `${JSON.stringify(plan)}\n${story}`).toEqual([]);
  expect(Math.min(calls.sessions, calls.events)).toBeGreaterThan(0);
});

function codesOf(node: HearsayNode): string[] {
  const codes: string[] = [];
  node.on("trouble", ({ error }) => void codes.push(error.code));
  return codes;
}

const ENDS: Record<string, (node: HearsayNode, cluster: VirtualCluster) => Promise<void>> = {
  closes: (node) => node.close(),
  crashes: (node, cluster) => cluster.kill(node),
};

test.for([
  ["closes", []],
  ["crashes", ["ERR_SEND"]],
] as const)("events in flight to a server that %s cause %j", ([end, expected]) =>
  inVirtualTime(async (cluster) => {
    const [a, b] = await cluster.form(["a", "b"]);
    const [io, codes] = [serverOn(a), codesOf(a)];
    connect(serverOn(b));
    await cluster.sleep("1s");
    const ended = ENDS[end]!(b, cluster);
    io.emit("news", 1);
    await Promise.all([ended, cluster.sleep("20s")]);
    expect(codes).toEqual(expected);
  }),
);

test.for([
  ["closes", []],
  ["crashes", ["ERR_JOIN"]],
] as const)(
  "a listed instance that %s causes %j, and ERR_JOIN if it stays listed",
  ([end, expected]) =>
    inVirtualTime(async (cluster) => {
      const listed = new Set<string>();
      const [a, b] = await cluster.form(["a", "b"], {
        discovery: ({ address }) => [...listed.add(address)],
      });
      await Promise.all([a.ready(), b.ready()]);
      const codes = codesOf(a);
      await ENDS[end]!(b, cluster);
      await cluster.sleep("30s");
      expect(codes).toEqual(expected);
      await cluster.sleep("20s");
      expect(codes).toEqual(["ERR_JOIN"]);
    }),
);
