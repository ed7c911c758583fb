/** Nodes beside a scripted peer that sends the captured bytes of old versions. */
import { describe, expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import { DRAWS_PER_MS } from "../../coordination/agreement/protocol/ring-state.ts";
import { TYPE_BYTE } from "../../core/codec/index.ts";
import { SESSION_FRAME } from "../../core/composition/sessions/wire.ts";
import { LINK_OPENER } from "../../core/composition/streams.ts";
import { encode, NEVER } from "../../core/kernel/index.ts";
import type { Incarnation, Tenant } from "../../core/kernel/index.ts";
import { nodePorts } from "../../entry/node.ts";
import { HearsayNode } from "../node.ts";
import { resolveNodeOptions } from "../options/resolve-options.ts";
import { DIRECT } from "../../gossip/messaging/wire.ts";
import type { RemoteState } from "../../gossip/swim/exchange/state-stream.ts";
import {
  channelsIn,
  resolveMembershipConfig,
  StateWriter,
  StreamMessageReader,
} from "../../gossip/swim/index.ts";
import { ALIVE, DEAD } from "../../gossip/swim/wire.ts";
import type { Alive } from "../../gossip/swim/wire.ts";
import { SAMPLES } from "../test/old-samples.ts";
import type { SampledVersion } from "../test/old-samples.ts";
import { ReplayingPeer } from "../test/replaying-peer.ts";
import { troublesOf } from "../test/troubles.ts";

const REPORT = expect.stringMatching(/^ERR_OLD_VERSION: .*: old\. .*then to 0\.5, then to 0\.6/u);
const USER_MESSAGE = encode(DIRECT, { type: "direct", from: "old", payload: Uint8Array.of(1) });

const bytesOf = (base64 = "") => Uint8Array.from(Buffer.from(base64, "base64"));
const linkOf = (version: SampledVersion) =>
  Uint8Array.of(LINK_OPENER, ...bytesOf(SAMPLES[version].hello));

function claimOf(version: SampledVersion, restarts = 0): Alive {
  const reader = new StreamMessageReader(resolveMembershipConfig({}));
  const row = (reader.push(bytesOf(SAMPLES[version].join)) as RemoteState).rows[0]!;
  const { name: node, addr, port, meta, versions } = row;
  const incarnation = (row.incarnation + restarts) as Incarnation;
  return { type: "alive", node, addr, port, meta, versions, incarnation };
}

function stateOf(...claims: Alive[]): Uint8Array {
  const rows = claims.map((aliveClaim) => ({
    aliveClaim,
    incarnation: aliveClaim.incarnation,
    state: "alive" as const,
  }));
  return new StateWriter(rows, rows.length, true).next().encode();
}

/** The channels that a node has last announced to the peer. */
function announced({ messages }: ReplayingPeer, name: string): number {
  const claims = messages
    .filter(([type]) => type === TYPE_BYTE.alive)
    .map((bytes) => ALIVE.decode(bytes, 1, bytes.length));
  return channelsIn(claims.findLast(({ node }) => node === name)!.meta);
}

async function scene(version: SampledVersion) {
  const serfClaim = {
    ...claimOf(version),
    node: "serf",
    addr: Uint8Array.of(10, 0, 0, 2),
    meta: undefined,
  };
  const old = new ReplayingPeer(bytesOf(SAMPLES[version].join));
  const serf = new ReplayingPeer(stateOf(serfClaim));
  const peers: Record<string, ReplayingPeer> = { old, serf };
  const { aead, nonces, noise } = nodePorts();
  const cluster = new VirtualCluster({
    makeNode(options, ports) {
      const transport: typeof ports.transport = (...where) => {
        const own = ports.transport(...where);
        return peers[options.name]?.takeOver(own) ?? own;
      };
      return new HearsayNode(resolveNodeOptions(options), {
        ...ports,
        aead,
        nonces,
        noise,
        transport,
      } as typeof ports);
    },
  });
  const { address } = await cluster.launch({ name: "old" });
  await cluster.launch({ name: "serf" });
  /** Starts a node with a job and a map. */
  const start = async (options: Partial<Parameters<VirtualCluster["launch"]>[0]>) => {
    const seen: string[] = [];
    let troubles: string[] = [];
    const node = await cluster.launch({ name: "a", aloneAfterMs: 5000, ...options }, (one) => {
      troubles = troublesOf(one);
      one.single("job", () => void seen.push("job"));
      one
        .map("m")
        .ready()
        .then(
          () => seen.push("map"),
          () => {},
        );
      one.on("message", () => void seen.push("message"));
      for (const type of ["join", "fail"] as const) {
        one.on(type, ({ member, isSelf }) => void (isSelf ?? seen.push(`${type} ${member.name}`)));
      }
    });
    // Jobs report their halt separately.
    return { node, seen, reports: () => troubles.filter((line) => !line.startsWith("ERR_HALTED")) };
  };
  return { cluster, old, serf, serfClaim, address, start };
}

describe.each(["0.1", "0.2", "0.3", "0.4", "0.4.1"] as const)("beside %s", (version) => {
  test("a starting node leaves, and becomes neither ready nor alone until it restarts", async () => {
    const { cluster, old, start } = await scene(version);
    const { node, seen, reports } = await start({ seeds: ["old"] });
    await cluster.sleep("10s");
    const leave = encode(DEAD, {
      type: "dead",
      node: "a",
      from: "a",
      incarnation: node.local.incarnation,
    });
    expect(old.messages).toContainEqual(leave);
    expect([...old.streamTypes]).toEqual([TYPE_BYTE.pushPull]);
    await cluster.kill("old");
    await cluster.sleep("70s");
    expect([node.readyBy, seen, reports()]).toEqual([undefined, [], [REPORT]]);
    await expect(cluster.run(() => node.setTags({ k: "v" }))).rejects.toMatchObject({
      code: "ERR_OLD_VERSION",
    });
    await cluster.run(() => node.close());
    const next = await start({ seeds: ["serf"] });
    await cluster.until(() => next.seen.includes("job"));
  });

  test("a ready node refuses joins, links and datagrams", async () => {
    const { cluster, old, address, start } = await scene(version);
    const { node, seen, reports } = await start({});
    await cluster.sleep("5s");
    seen.length = 0;
    const join = old.dial(node.address, old.state);
    await cluster.sleep("1s");
    const link = old.dial(node.address, linkOf(version));
    old.transport.send(node.address, USER_MESSAGE);
    await cluster.sleep("1s");
    expect(join.answer).toContain("then to 0.5, then to 0.6");
    expect(link).toMatchObject({ answer: "", isClosed: true });
    await expect(cluster.run(() => node.join([address]))).rejects.toThrow("before 0.5");
    expect([node.readyBy, seen, reports()]).toEqual(["first", [], [REPORT]]);
    expect([node.members().length, node.member("old")]).toEqual([1, undefined]);
    expect(announced(old, "a")).toBe(0);
  });
});

test.each(["0.1", "0.2", "0.3"] as const)(
  "an encrypted join of %s halts a start",
  async (version) => {
    const { cluster, old, start } = await scene(version);
    const encryption = { keys: [new Uint8Array(32).fill(7)] };
    const { node, seen, reports } = await start({ seeds: ["10.0.0.99"], encryption });
    old.dial(node.address, bytesOf(SAMPLES[version].encryptedJoin));
    await cluster.sleep("15s");
    expect([node.readyBy, seen]).toEqual([undefined, []]);
    expect(reports()).toContainEqual(REPORT);
  },
);

test.each(["old", "serf"] as const)("0.5 and Serf remain members: %s", async (name) => {
  const { cluster, start, ...peers } = await scene("0.5");
  const { node, seen, reports } = await start({ seeds: [name] });
  await cluster.sleep("1s");
  peers[name].transport.send(node.address, USER_MESSAGE);
  await cluster.until(() => seen.includes("message"));
  expect([node.readyBy, node.member(name)?.state, reports()]).toEqual(["joined", "alive", []]);
});

test("an old peer in the state of a third node halts a start", async () => {
  const { cluster, serf, serfClaim, start } = await scene("0.4.1");
  serf.state = stateOf(serfClaim, claimOf("0.4.1"));
  const { node, seen, reports } = await start({ seeds: ["serf"] });
  await cluster.sleep("10s");
  expect([node.readyBy, seen, reports()]).toEqual([undefined, ["join serf"], [REPORT]]);
});

test("the row of a node's own old run does not halt its start", async () => {
  const { cluster, serf, serfClaim, start } = await scene("0.4.1");
  serf.state = stateOf(serfClaim, {
    ...claimOf("0.4.1"),
    node: "a",
    addr: Uint8Array.of(10, 0, 0, 3),
  });
  const { node, reports } = await start({ seeds: ["serf"] });
  await cluster.sleep("1s");
  expect([node.readyBy, reports()]).toEqual(["joined", []]);
});

test("a halted node that discovery lists stays as a plain member, and makes no other node ready", async () => {
  const { cluster, old, address, start } = await scene("0.4");
  const { node, seen } = await start({
    discovery: { name: "list", listsAll: true, find: () => [address] },
  });
  await cluster.sleep("10s");
  expect([node.local.state, announced(old, "a")]).toEqual(["alive", 0]);
  await cluster.kill("old");
  await cluster.sleep("30s");
  const next = await start({ name: "b", seeds: ["a"] });
  await cluster.sleep("2s");
  expect([node.readyBy, seen, next.node.readyBy]).toEqual([undefined, [], undefined]);
  expect(next.reports()).toEqual([expect.stringContaining("must be restarted")]);
});

test("a node that is alone counts as joined only when the old peer has gone", async () => {
  const { cluster, serf, serfClaim, start } = await scene("0.4");
  const { node } = await start({ seeds: ["10.0.0.99"] });
  await cluster.until(() => node.readyBy === "alone");
  serf.dial(node.address, stateOf(serfClaim, claimOf("0.4")));
  await cluster.sleep("5s");
  expect([node.readyBy, announced(serf, "a")]).toEqual(["alone", 0]);
  await cluster.kill("old");
  await cluster.until(() => node.readyBy === "joined" && announced(serf, "a") !== 0);
});

test("a link ends as soon as the peer's version is known", async () => {
  const { cluster, old, start } = await scene("0.4");
  const { node } = await start({});
  const [first, second] = [
    old.dial(node.address, linkOf("0.3")),
    old.dial(node.address, linkOf("0.4")),
  ];
  await cluster.sleep(100);
  expect([first.answer, first.isClosed, second.isClosed]).toEqual(["", true, false]);
  old.dial(node.address, old.state);
  await cluster.sleep(100);
  const before = node.stats().drops["unsupported"] ?? 0;
  second.stream.write(Uint8Array.of(0, 0, 0, 1, SESSION_FRAME));
  await cluster.sleep(100);
  expect([second.isClosed, node.stats().drops["unsupported"]]).toEqual([true, before + 1]);
});

test("a member that restarts unnoticed is judged by its new version", async () => {
  const { cluster, serf, start } = await scene("0.5");
  const { node, seen } = await start({ seeds: ["old"] });
  for (const [i, version] of (["0.4.1", "0.5"] as const).entries()) {
    await cluster.sleep(100);
    serf.transport.send(node.address, encode(ALIVE, claimOf(version, i + 1)));
  }
  await cluster.sleep(100);
  expect(seen.filter((line) => line.endsWith("old"))).toEqual(["join old", "fail old", "join old"]);
});

test("nothing acts while an old peer is alive, and all resumes when it has gone", async () => {
  const { cluster, serf } = await scene("0.4.1");
  const [a, b] = await cluster.form(["a", "b"], { seeds: ["a"] });
  const troubles = troublesOf(a);
  const [leased, plain] = [a.ring("leased", { policy: "majority" }), a.ring("plain")];
  const tokens: number[] = [];
  const job = a.single("report", ({ token }) => void tokens.push(token));
  await cluster.sleep("5s");
  expect([job.isHere, leased.isMine("k")]).toEqual([true, true]);

  serf.transport.send(b.address, encode(ALIVE, claimOf("0.4.1")));
  await cluster.sleep("1s");
  let isLocked = false;
  void a.lock("l", () => (isLocked = true), { policy: "majority" });
  await cluster.sleep("70s");
  const refusal = { code: "ERR_NO_OWNER", received: "olderMember" };
  expect(() => leased.owner("k")).toThrow(expect.objectContaining(refusal));
  await expect(cluster.run(() => a.map<number>("m").add("k"))).rejects.toMatchObject(refusal);
  expect(await cluster.run(() => plain.once("monday"))).toBe(false);
  expect([job.isHere, isLocked, plain.members]).toEqual([false, false, ["a", "b"]]);
  expect(troubles).toContainEqual(
    expect.stringMatching(/^ERR_HALTED: job report .*old must be upgraded/u),
  );
  expect(troubles.filter((line) => line.startsWith("ERR_OLD_VERSION"))).toEqual([REPORT]);
  b.handle("echo", (value) => value);
  expect(await cluster.run(() => a.requestTo("b", "echo", 1))).toBe(1);

  await cluster.kill("old");
  await cluster.sleep("15s");
  expect([job.isHere, isLocked, leased.isMine("k"), tokens.length]).toEqual([true, true, true, 2]);
  expect(tokens[1]).toBeGreaterThan(tokens[0] as number);
  expect(await cluster.run(() => plain.once("tuesday"))).toBe(true);
  expect(await cluster.run(() => a.map<number>("m").add("k"))).toBe(1);
});

test("the next token of an idle ring exceeds those that an old peer took from the clock", async () => {
  const { cluster, serf } = await scene("0.4.1");
  const [a] = await cluster.form(["a", "b"], { seeds: ["a"] });
  const nextToken = () =>
    cluster.run(() => a.lock("l", ({ token }) => token, { policy: "majority" }));
  const first = await nextToken();
  await cluster.sleep("5s");
  serf.transport.send(a.address, encode(ALIVE, claimOf("0.4.1")));
  await cluster.sleep("20s");
  await cluster.kill("old");
  await cluster.sleep("15s");
  expect((await nextToken()) - first).toBeGreaterThan(25_000 * DRAWS_PER_MS);
});

test("a member on the host of an old peer can still send on streams", async () => {
  const { cluster, serf } = await scene("0.4.1");
  const [a, b] = await cluster.form(["a", "b"], { seeds: ["a"] });
  const troubles = troublesOf(a);
  const carriers: string[] = [];
  a.on("message", ({ carrier }) => void carriers.push(carrier));
  const addr = Uint8Array.from(b.address.split(/[.:]/u, 4), Number);
  serf.transport.send(a.address, encode(ALIVE, { ...claimOf("0.4.1"), addr, port: 7947 }));
  await cluster.sleep(100);
  await cluster.run(() => b.send("a", Uint8Array.of(1), { reliable: true }));
  await cluster.sleep(100);
  expect([troubles, carriers]).toEqual([[REPORT], ["stream"]]);
});

test("the application's protocols get no signal about an old peer", async () => {
  const { cluster, old, start } = await scene("0.4.1");
  const signals: string[] = [];
  const tenant: Tenant = {
    name: "own",
    wire: { messages: [] },
    deadline: NEVER,
    handle: (input) => void (input.type === "signal" && signals.push(input.signal.type)),
  };
  const { node, reports } = await start({ tenants: () => [tenant] });
  await cluster.sleep("5s");
  signals.length = 0;
  old.dial(node.address, old.state);
  await cluster.sleep(100);
  expect([reports(), signals]).toEqual([[REPORT], ["incarnationRaised"]]);
});
