/** A rolling upgrade of an encrypted cluster, with the real code of the previous version and the real ciphers, under a wiretap. */
import { HearsayNode } from "hearsay";
import { resolveNodeOptions } from "hearsay/internal";
import type { Ports } from "hearsay/runtime";
import { nodePorts } from "hearsay/node";
import { VirtualCluster } from "hearsay/sim";
import type { Program } from "hearsay/sim";
import { expect, test } from "vitest";
import { bytesOf, hasHandshake, Wiretap } from "../../packages/simulator/src/test/wiretap.ts";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();

const NAMES = ["a", "b", "c"];
const OFFER_BYTES = 104;
const MARK = "MARKED-PLAINTEXT";
const SECRET = "c2VjcmV0LW9mLXRoZS11cGdyYWRlLTAxMjM0NTY3ODk";

async function upgrade(secret: string | false) {
  const tap = new Wiretap();
  const upgraded = new Set<string>();
  const complaints: string[] = [];
  const heard = new Set<string>();
  const cluster = new VirtualCluster({
    network: { latencyMs: [1, 5] },
    makeNode(given, virtual) {
      const { aead, nonces, noise, keyOfSecret } = nodePorts();
      const ports = tap.on(given.name, { ...virtual, aead, nonces, noise, keyOfSecret } as Ports);
      if (upgraded.has(given.name)) return new HearsayNode(resolveNodeOptions(given), ports);
      return makeOld(given, ports);
    },
  });
  const program: Program = (node) => {
    const note = (kind: string, from: unknown) =>
      void heard.add(`${kind} ${String(from)} ${node.name}`);
    node.handle("work", (text) => (note("request", text), MARK));
    node.on("message", ({ payload }) => note("message", new TextDecoder().decode(payload)));
    node.topic("t").subscribe(({ value }) => note("topic", value));
  };
  const optionsOf = (name: string) => {
    const complain = (...words: unknown[]) =>
      void complaints.push(`${name}: ${JSON.stringify(words)}`);
    const logger = { debug() {}, info() {}, warn: complain, error: complain };
    return { name, secret, seeds: NAMES, tags: { mark: MARK }, logger };
  };
  let round = 0;
  /** Each node reaches each other node in three ways. */
  const talk = async (): Promise<void> => {
    const expected: string[] = [];
    round++;
    for (const node of cluster.nodes) {
      const text = `${MARK}-${round}-${node.name}`;
      await node.topic("t").publish(text);
      for (const to of NAMES.filter((name) => name !== node.name)) {
        expect(await node.requestTo(to, "work", text)).toBe(MARK);
        await node.send(to, new TextEncoder().encode(text), { reliable: true });
        expected.push(...["request", "message", "topic"].map((kind) => `${kind} ${text} ${to}`));
      }
    }
    await cluster.until(() => expected.every((line) => heard.has(line)));
    // Long enough for periodic state exchanges.
    await cluster.sleep("35s");
    for (const node of cluster.nodes) expect(node.stats().envelopeDrops, node.name).toEqual({});
  };
  /** For each stream between two upgraded nodes, whether it had a handshake. */
  const handshakes: boolean[] = [];
  await cluster.run(async () => {
    await cluster.form(NAMES, optionsOf, program);
    await talk();
    for (const name of NAMES) {
      await cluster.node(name).close();
      upgraded.add(name);
      const first = tap.streams.length;
      await cluster.launch(optionsOf(name), program);
      await cluster.until(() =>
        cluster.nodes.every((node) => NAMES.every((one) => node.member(one)?.state === "alive")),
      );
      await talk();
      const addresses = new Set([...upgraded].map((one) => cluster.node(one).address));
      for (const stream of tap.streams.slice(first)) {
        const isNew = stream.isDialed && upgraded.has(stream.node) && addresses.has(stream.other);
        // When two dials cross, one is aborted, perhaps before its offer is answered.
        const isAborted = stream.received.length === 0 && bytesOf(stream.sent) <= OFFER_BYTES;
        if (isNew && !isAborted) handshakes.push(hasHandshake(stream));
      }
    }
  });
  return { tap, complaints, handshakes };
}

test("a rolling upgrade stays encrypted, and upgraded nodes use the handshake", async () => {
  const { tap, complaints, handshakes } = await upgrade(SECRET);
  expect(tap.shows(MARK)).toBe(false);
  expect(handshakes.length).toBeGreaterThan(10);
  expect(handshakes).not.toContain(false);
  expect(complaints).toEqual([]);
});

test("without a secret, the wiretap sees the mark and no handshake", async () => {
  const { tap, handshakes } = await upgrade(false);
  expect(tap.shows(MARK)).toBe(true);
  expect(handshakes).toContain(false);
});
