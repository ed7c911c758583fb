/**
 * Prints the work that one node does for each change in a cluster of synthetic members: the blocks
 * of code that V8 has executed, which is the same number on every machine. Three members are seeds,
 * and every member has the node's topic and map.
 *
 * `crash` is a failure among few others. `partition` loses a third of the members, and `return`
 * brings them back.
 *
 *     node join-work.ts MEMBERS...
 * @module
 */
import { Session } from "node:inspector/promises";
import type { RowChanges } from "../../cluster/directory/wire.ts";
import type { Address, Instant, PeerId, Tenant } from "../../core/kernel/index.ts";
import type { NodeInput } from "../../core/composition/index.ts";

// Only code that is loaded later is counted in blocks.
const session = new Session();
session.connect();
await session.post("Profiler.enable");
await session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });
const { encode, Sfc32 } = await import("../../core/kernel/index.ts");
const { RecordedNodeEffects } = await import("../../core/composition/index.ts");
const { WHOLE_RING } = await import("../../core/multicast/index.ts");
const { ACK, ALIVE, DEAD } = await import("../../gossip/swim/wire.ts");
const { DIRECTORY_MESSAGES } = await import("../../cluster/directory/wire.ts");
const { blueprintOf } = await import("../machine/blueprint.ts");
const { makeNode } = await import("../machine/make-node.ts");
const { jsonCodec } = await import("../options/metadata.ts");
const { resolveNodeOptions } = await import("../options/resolve-options.ts");

const CHANGES = 50;
const EPOCH = 1_700_000_000;
const SETTLE_MS = 30_000;
const SEEDS = 3;
const ROW_CHANGES = DIRECTORY_MESSAGES.find(({ type }) => type === "changes")!;

const addressOf = (index: number): Address => `10.1.${index >> 8}.${index & 255}:7946` as Address;
const range = (from: number, length: number): number[] =>
  Array.from({ length }, (_, i) => from + i);

/** Returns a function for each kind of change, which returns the number of changes that it made. */
function nodeAmong(size: number): Record<string, () => number> {
  const wire = { envelope: { overheadBytes: 0 } } as never;
  const boot = { address: "10.0.0.1:7946" as Address, epoch: EPOCH, now: 0 as Instant };
  const seeds = range(0, SEEDS).map(addressOf);
  // The name precedes all others, which gives the node the most duties.
  const blueprint = { ...boot, ...blueprintOf(resolveNodeOptions({ name: "a", seeds }), wire) };
  let [now, reach] = [boot.now, 0];
  // Synthetic members have no sessions, so this tenant hands their rows to the directory.
  const feeder: Tenant = {
    name: "feeder",
    wire: { messages: [] },
    deadline: Infinity as Instant,
    handle(input) {
      if (input.type !== "command") return;
      const changes = input.command as unknown as RowChanges;
      const bytes = encode(ROW_CHANGES, { type: "changes", id: 0, reach, changes });
      machine["inbox"].posted(directory.member(changes.member) as PeerId, bytes);
    },
  };
  const { machine, membership, directory, pubSub, antiEntropy, agreement } = makeNode(
    blueprint,
    {},
    { tenants: () => [feeder], metadataCodec: jsonCodec() },
  );
  const [rng, effects] = [new Sfc32(1), new RecordedNodeEffects()];
  const silent = new Set<Address>();
  function handle(input: NodeInput): void {
    machine.handle(input, now, rng, effects);
    while (machine.deadline <= now) machine.handle({ type: "timeout" }, now, rng, effects);
    for (const effect of effects.take()) {
      if (effect.type !== "datagram" || silent.has(effect.to)) continue;
      const { type, seq } = (effect.packet.first?.message ?? {}) as { type?: string; seq?: number };
      if (type === "ping") hear(encode(ACK, { type: "ack", seq } as never), effect.to);
    }
  }
  const hear = (bytes: Uint8Array, from = addressOf(0)): void =>
    handle({ type: "datagram", from, bytes });
  const command = (tenant: { name: string } | undefined, given: object): void =>
    handle({ type: "command", tenant: tenant?.name ?? "", command: given as never });
  let number = 0;
  const write = (): void => {
    command(pubSub, { type: "publish", topic: "news", epoch: EPOCH, number: ++number, count: 1 });
    const mutation = { type: "set", key: "k", value: Uint8Array.of(1) };
    command(antiEntropy, { type: "mutate", id: 0, store: "flags", mutation, wallMs: 1000 * EPOCH });
  };
  function revive(index: number, incarnation: number): void {
    const { meta, versions } = membership.local;
    const [node, addr] = [`node-${index}`, Uint8Array.of(10, 1, index >> 8, index)];
    const alive = { type: "alive", incarnation, node, addr, port: 7946, meta, versions };
    silent.delete(addressOf(index));
    hear(encode(ALIVE, alive as never));
  }
  function join(index: number): void {
    revive(index, 1);
    const member = `node-${index}`;
    command(feeder, { member, run: 1, version: 2, base: 1, keys: ["tnews", "sflags"], closed: [] });
  }
  function bury(index: number, accuser: number): void {
    const dead = { type: "dead", incarnation: 1, node: `node-${index}`, from: `node-${accuser}` };
    silent.add(addressOf(index));
    hear(encode(DEAD, dead as never));
  }
  /** Lets time pass until the map has this many other replicas. */
  function settle(count: number): void {
    for (const end = now + SETTLE_MS; directory.treeOf("store", "flags").size !== count;) {
      if (now > end) throw new Error(`the node's map does not get ${count} other replicas`);
      now = machine.deadline;
      handle({ type: "timeout" });
    }
  }
  /** Changes these members, after which the cluster has grown by `growth` for each of them. */
  function phase(members: number[], growth: 1 | -1, change: (index: number) => void): () => number {
    return () => {
      const count = directory.treeOf("store", "flags").size + growth * members.length;
      for (const index of members) change(index);
      settle(count);
      return members.length;
    };
  }
  handle({ type: "start" });
  command(agreement, { type: "seeds", self: boot.address, addresses: seeds });
  command(pubSub, { type: "subscribe", topic: "news", isSubscribed: true });
  const options = { ...blueprint.maps, replica: "a" };
  command(antiEntropy, { type: "open", id: 0, store: "flags", kind: "lwwMap", options });
  phase(range(0, size), 1, join)();
  // From here on, the members are no newcomers, and the node relays rows to half of them.
  [now, reach] = [3000 as Instant, WHOLE_RING / 2];
  if (antiEntropy?.stores.length !== 1) throw new Error("the node's map is not open");
  const third = range(SEEDS + 2 * CHANGES, Math.floor(size / 3));
  return {
    crash: phase(range(SEEDS + CHANGES, CHANGES), -1, (index) => bury(index, 0)),
    partition: phase(third, -1, (index) => bury(index, 0)),
    return: phase(third, 1, (index) => revive(index, 2)),
    // No time passes after a write, because synthetic members would never acknowledge it.
    join: phase(range(size, CHANGES), 1, (index) => {
      join(index);
      write();
    }),
    leave: phase(range(SEEDS, CHANGES), -1, (index) => {
      bury(index, index);
      write();
    }),
  };
}

/** Returns the blocks that each function has executed since the last call, the busiest function first. */
async function takeBlocks(): Promise<[name: string, blocks: number][]> {
  const { result } = await session.post("Profiler.takePreciseCoverage");
  const counts = result.flatMap(({ url, functions }) =>
    functions.map(({ functionName, ranges }): [string, number] => [
      `${url.split("/").at(-1)} ${functionName}`,
      url.endsWith(".ts") ? ranges.reduce((sum, { count }) => sum + count, 0) : 0,
    ]),
  );
  return counts.sort((a, b) => b[1] - a[1]);
}

for (const size of process.argv.slice(2).map(Number)) {
  for (const [change, run] of Object.entries(nodeAmong(size))) {
    await takeBlocks();
    const changes = run();
    const counts = await takeBlocks();
    const blocks = Math.round(counts.reduce((sum, [, count]) => sum + count, 0) / changes);
    console.log(JSON.stringify({ size, change, blocks, busiest: counts.slice(0, 5) }));
  }
}
