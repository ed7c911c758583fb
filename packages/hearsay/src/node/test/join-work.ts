/**
 * Prints the work that one node does when a member joins or leaves a cluster of synthetic members: the blocks of code that V8 has
 * executed, which is the same number on every machine. Every member has the node's topic and map.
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
const { ALIVE, DEAD } = await import("../../gossip/swim/wire.ts");
const { blueprintOf } = await import("../machine/blueprint.ts");
const { makeNode } = await import("../machine/make-node.ts");
const { jsonCodec } = await import("../options/metadata.ts");
const { resolveNodeOptions } = await import("../options/resolve-options.ts");

const CHANGES = 50;
const EPOCH = 1_700_000_000;
const FROM = "10.1.0.0:7946" as Address;

function nodeAmong(size: number): Record<"join" | "leave", (index: number) => void> {
  const wire = { envelope: { overheadBytes: 0 } } as never;
  const boot = { address: "10.0.0.1:7946" as Address, epoch: EPOCH, now: 0 as Instant };
  const blueprint = { ...boot, ...blueprintOf(resolveNodeOptions({ name: "self" }), wire) };
  let [now, reach] = [boot.now, 0];
  // Synthetic members have no sessions, so this tenant hands their rows to the directory.
  const feeder: Tenant = {
    name: "feeder",
    wire: { messages: [] },
    deadline: Infinity as Instant,
    handle(input, ...context) {
      if (input.type !== "command") return;
      const changes = input.command as unknown as RowChanges;
      const message = { type: "changes", id: 0, reach, changes } as const;
      const peer = directory.member(changes.member) as PeerId;
      directory.handle(
        { type: "message", message, peer, isPosted: true } as never,
        ...(context as [never, never, never]),
      );
    },
  };
  const { machine, membership, directory, pubSub, antiEntropy } = makeNode(
    blueprint,
    {},
    { tenants: () => [feeder], metadataCodec: jsonCodec() },
  );
  const [rng, effects] = [new Sfc32(1), new RecordedNodeEffects()];
  const handle = (input: NodeInput): void => {
    machine.handle(input, now, rng, effects);
    while (machine.deadline <= now) machine.handle({ type: "timeout" }, now, rng, effects);
    effects.take();
  };
  const command = (tenant: { name: string } | undefined, given: object): void =>
    handle({ type: "command", tenant: tenant?.name ?? "", command: given as never });
  let number = 0;
  const write = (): void => {
    command(pubSub, { type: "publish", topic: "news", epoch: EPOCH, number: ++number, count: 1 });
    const mutation = { type: "set", key: "k", value: Uint8Array.of(1) };
    command(antiEntropy, { type: "mutate", id: 0, store: "flags", mutation, wallMs: 1000 * EPOCH });
  };
  function join(index: number): void {
    const { meta, versions } = membership.local;
    const [member, addr] = [`node-${index}`, Uint8Array.of(10, 1, index >> 8, index)];
    const alive = { type: "alive", incarnation: 1, node: member, addr, port: 7946, meta, versions };
    handle({ type: "datagram", from: FROM, bytes: encode(ALIVE, alive as never) });
    command(feeder, { member, run: 1, version: 2, base: 1, keys: ["tnews", "sflags"], closed: [] });
  }
  handle({ type: "start" });
  command(pubSub, { type: "subscribe", topic: "news", isSubscribed: true });
  const options = { ...blueprint.maps, replica: "self" };
  command(antiEntropy, { type: "open", id: 0, store: "flags", kind: "lwwMap", options });
  for (let index = 0; index < size; index++) join(index);
  // From here on, the members are no newcomers, and the node relays rows to half of them.
  [now, reach] = [3000 as Instant, WHOLE_RING / 2];
  write();
  if (directory.membersWith("store", "flags").length !== size || antiEntropy?.stores.length !== 1) {
    throw new Error("the synthetic members are not replicas of the node's map");
  }
  return {
    join(index) {
      join(size + index);
      write();
    },
    leave(index) {
      const dead = { type: "dead", incarnation: 1, node: `node-${index}`, from: `node-${index}` };
      handle({ type: "datagram", from: FROM, bytes: encode(DEAD, dead as never) });
      write();
    },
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
  const node = nodeAmong(size);
  for (const change of ["join", "leave"] as const) {
    await takeBlocks();
    for (let index = 0; index < CHANGES; index++) node[change](index);
    const counts = await takeBlocks();
    const blocks = Math.round(counts.reduce((sum, [, count]) => sum + count, 0) / CHANGES);
    console.log(JSON.stringify({ size, change, blocks, busiest: counts.slice(0, 5) }));
  }
}
