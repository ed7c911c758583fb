/** A wiretap on the sockets of two hearsay nodes, in an encrypted cluster with a real Serf agent. */
import { randomBytes } from "node:crypto";
import { nodePorts } from "hearsay/node";
import { HearsayNode } from "hearsay";
import { resolveNodeOptions } from "hearsay/internal";
import { expect, onTestFinished, test } from "vitest";
import { hasHandshake, Wiretap } from "../packages/simulator/src/test/wiretap.ts";
import { LOOPBACK } from "../scripts/gate.mjs";
import { lists, MixedCluster } from "./test/mixed-cluster.ts";
import { lacksSerf } from "./test/serf.ts";
import { until } from "./test/until.ts";

const MARK = "MARKED-PLAINTEXT";

/** Serf joins `a`, and `b` joins Serf. Tags, events and requests carry the mark. */
async function form(key: string | undefined) {
  const tap = new Wiretap();
  const cluster = new MixedCluster();
  onTestFinished(() => cluster.end());
  const start = async (name: string): Promise<HearsayNode> => {
    const encryption = key === undefined ? {} : { encryption: { keys: [key] } };
    const options = { name, ...LOOPBACK, ...encryption, serf: {}, tags: { mark: MARK } };
    const node = new HearsayNode(resolveNodeOptions(options), tap.on(name, nodePorts()));
    onTestFinished(() => node.stop());
    node.handle("echo", (value) => value);
    await node.start();
    return node;
  };
  const serf = await cluster.agent("serf", { mark: MARK }, ...(key ? [`-encrypt=${key}`] : []));
  const [a, b] = [await start("a"), await start("b")];
  await serf.join(a.address);
  await b.join(serf.address);
  await lists(serf, ["a alive", "b alive", "serf alive"]);
  await until("a and b have met", 10_000, () => !!a.member("b") && !!b.member("a"));
  expect(await a.requestTo("b", "echo", MARK)).toBe(MARK);
  expect(await b.seenBy("a")).toContain("serf");
  expect(await a.seenBy("serf")).toContain("b");
  await serf.event("deploy", MARK);
  await a.setTags({ mark: `${MARK}-2` });
  await until("serf sees the new tag", 10_000, async () => {
    return (await serf.member("a"))?.tags["mark"] === `${MARK}-2`;
  });
  return { tap, serf, nodes: [a, b] };
}

test.skipIf(lacksSerf)(
  "a cluster with Serf stays encrypted, and hearsay nodes use the handshake",
  async () => {
    const { tap, serf, nodes } = await form(randomBytes(32).toString("base64"));
    expect(tap.shows(MARK)).toBe(false);
    const answered = tap.streams.filter(
      ({ isDialed, received }) => isDialed && received.length > 0,
    );
    const handshakes = (isSerf: boolean) =>
      new Set(
        answered.filter(({ other }) => (other === serf.address) === isSerf).map(hasHandshake),
      );
    expect([handshakes(false), handshakes(true)]).toEqual([new Set([true]), new Set([false])]);
    expect(serf.alarms).toEqual([]);
    for (const node of nodes) expect(node.stats().envelopeDrops).toEqual({});
  },
);

test.skipIf(lacksSerf)("without a key, the wiretap sees the mark", async () => {
  expect((await form(undefined)).tap.shows(MARK)).toBe(true);
});
