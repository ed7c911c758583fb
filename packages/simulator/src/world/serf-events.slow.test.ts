/** Serf's events among many members, some of which only gossip, as Serf agents do. */
import { expect, test } from "vitest";
import { NEVER } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Incarnation,
  Instant,
  Rng,
  Tenant,
  TenantEffects,
  TenantInput,
} from "../../../hearsay/src/core/kernel/index.ts";
import { Membership } from "../../../hearsay/src/gossip/swim/index.ts";
import { serfMembersOf } from "../../../hearsay/src/node/machine/serf-members.ts";
import { SERF_MESSAGES, SerfLayer } from "../../../hearsay/src/gossip/serf/protocol/index.ts";
import type {
  SerfCommand,
  SerfEvent,
  SerfMessage,
} from "../../../hearsay/src/gossip/serf/protocol/index.ts";
import type { NetworkOptions } from "../network/network-options.ts";
import { World } from "./world.ts";

/** Serf gives up events that are older than this, in Lamport times. */
const SERF_TIMES = 512;

/** Passes on events that it has not seen yet, and that are not too old. */
class GossipOnly implements Tenant<SerfMessage, SerfCommand> {
  readonly name = "serf";
  readonly deadline = NEVER;
  readonly wire = {
    messages: SERF_MESSAGES,
    newsFor: "present",
    queue: { maxMessages: 4096, maxBytes: 4 << 20 },
  } as const;
  readonly #known = new Set<string>();
  #ltime = 0;

  handle(
    input: TenantInput<SerfMessage, SerfCommand>,
    at: Instant,
    _rng: Rng,
    effects: TenantEffects<SerfMessage>,
  ): void {
    if (input.type === "command" && input.command.type === "event") {
      const { name, payload, coalesce } = input.command;
      this.#take({ type: "userEvent", ltime: ++this.#ltime, name, payload, coalesce }, at, effects);
    } else if (input.type === "message") this.#take(input.message, at, effects);
  }

  #take(message: SerfMessage, at: Instant, effects: TenantEffects<SerfMessage>): void {
    if (message.type !== "userEvent" || this.#known.has(message.name)) return;
    const { name, ltime, coalesce } = message;
    if (ltime + SERF_TIMES < this.#ltime) return;
    this.#known.add(name);
    this.#ltime = Math.max(this.#ltime, ltime);
    effects.offer(message, 8, "");
    const payload = message.payload ?? new Uint8Array();
    effects.notify({ type: "serfEvent", name, payload, ltime, coalesce, at });
  }
}

interface Cluster {
  readonly size: number;
  /** How many of them only gossip. */
  readonly plain: number;
  readonly network: NetworkOptions;
}

function form({ size, plain, network }: Cluster): World {
  const world = new World({ seed: 5, peers: "each", network });
  for (let i = 0; i < size; i++) {
    const name = `m${i}`;
    world.add(name, {
      tenants: ({ address, peers, epoch, now }) => {
        const firstIncarnation = epoch as Incarnation;
        const tags = new Map<string, string>();
        const membership = new Membership({ name, address, peers, tags, firstIncarnation, now });
        const { sampler } = membership;
        const members = serfMembersOf(membership);
        const serf =
          i < plain ? new GossipOnly() : new SerfLayer({ name, address, peers, sampler, members });
        return [membership, serf];
      },
    });
    const addresses = [world.addressOf("m0")];
    if (i > 0) world.command(name, "membership", { type: "join", id: 1, addresses } as never);
  }
  world.run(15_000);
  return world;
}

/** Lets a member send events, and returns how often each has arrived at each member. */
function send(world: World, from: string, count: number, perSecond: number): Map<string, number> {
  const payload = new Uint8Array(32);
  for (let id = 0; id < count; id++) {
    const event = { type: "event", id, name: `${from}.${id}`, payload, coalesce: false };
    world.after((1000 * id) / perSecond, () => world.command(from, "serf", event as never));
  }
  const first = world.events.length;
  world.run((1000 * count) / perSecond + 5000);
  const arrivals = new Map<string, number>();
  for (const { node, event } of world.events.slice(first)) {
    if (event.type !== "serfEvent") continue;
    const arrival = `${(event as SerfEvent).name} at ${node}`;
    arrivals.set(arrival, (arrivals.get(arrival) ?? 0) + 1);
  }
  return arrivals;
}

test("640 events a second reach all of 50 members once, though one packet in 20 is lost", () => {
  const world = form({ size: 50, plain: 0, network: { latencyMs: [0.2, 2], loss: 0.05 } });
  const arrivals = send(world, "m7", 320, 640);
  expect(arrivals.size).toBe(50 * 320);
  expect(Math.max(...arrivals.values())).toBe(1);
});

test.each([
  ["a member that only gossips", "m0"],
  ["a member that multicasts", "m19"],
])("events of %s reach all of both kinds once", (_, from) => {
  const world = form({ size: 20, plain: 10, network: { latencyMs: [0.2, 2] } });
  const arrivals = send(world, from, 60, 20);
  expect(arrivals.size).toBe(20 * 60);
  expect(Math.max(...arrivals.values())).toBe(1);
});

test("640 events a second of a member that only gossips reach nearly all, though it cannot send so many", () => {
  const world = form({ size: 12, plain: 6, network: { latencyMs: [0.2, 2] } });
  const arrivals = send(world, "m0", 1600, 640);
  expect(arrivals.size).toBeGreaterThan(0.95 * 12 * 1600);
  expect(Math.max(...arrivals.values())).toBe(1);
});
