/**
 * What can happen to the world of the model between two steps: faults, and changes of members.
 * @module
 */
import type { PeerId } from "../../../kernel/index.ts";
import { NAMES } from "./model-node.ts";
import { ARBITER, DISK } from "./network.ts";
import type { ArbiterCall } from "./network.ts";
import { heldBy } from "./properties.ts";
import { LOCKS } from "./world.ts";
import type { World } from "./world.ts";

export interface Fault {
  readonly name: string;
  strike(): void;
}

export type FaultKind = keyof typeof FAULTS;

/** For each kind, all its instances in the present state. A fault of the network ends the one before. */
export const FAULTS = {
  /** Into two sides, in each way. Messages wait, and the failure detector notices nothing. */
  cut: (world) => sides(world).map((side) => fault(`cut ${named(side)}`, () => cut(world, side))),
  /** The same, but messages are lost, and each side declares the other dead. */
  split: (world) =>
    sides(world).map((side) => fault(`split ${named(side)}`, () => split(world, side))),
  /** One link delays, in one direction. */
  delay: (world) =>
    pairs(world)
      .flatMap((pair) => [pair, pair.toReversed()])
      .map((pair) =>
        fault(`delay ${named(pair)}`, () => {
          heal(world);
          world.network.block(pair[0]!, pair[1]!);
        }),
      ),
  /** A process stands still: it reads nothing, and no timer fires. */
  pause: (world) =>
    each(world, "pause", (i) => {
      heal(world);
      for (let from = 0; from <= ARBITER; from++) world.network.block(from, i);
      world.amend(i, { state: "paused" });
    }),
  /** A disk, or the way to the arbiter, stands still. */
  stall: (world) =>
    each(world, "stall", (i) => {
      heal(world);
      world.network.block(DISK, i);
      world.network.block(i, ARBITER);
    }),
  heal: (world) => (world.network.isWhole ? [] : [fault("heal", () => heal(world))]),
  /** A session ends, and what it held is lost. */
  reset: (world) =>
    pairs(world).map((pair) => fault(`reset ${named(pair)}`, () => reset(world, pair[0], pair[1]))),
  /** A new process under the same name, with the disk if there is one. Writes under way are lost. */
  restart: (world) => each(world, "restart", (i) => restart(world, i)),
  wipe: (world) =>
    each(world, "wipe", (i) => {
      world.amend(i, { file: undefined });
      restart(world, i);
    }),
  kill: (world) => each(world, "kill", (i) => kill(world, i)),
  join: (world) =>
    running(world)
      .filter((i) => world.nodes[i]!.ring === undefined)
      .map((i) => fault(`join ${NAMES[i]}`, () => world.open(i))),
  leave: (world) =>
    each(world, "leave", (i) => {
      forget(world, i);
      world.command(i, { type: "close" });
    }),
  /** A node loses the tags of the ring, or gets them back. */
  retag: (world) => each(world, "retag", (i) => retag(world, i)),
  reweigh: (world) =>
    each(world, "reweigh", (i) => {
      const { isEligible, weight } = world.nodes[i]!.ring!.wanted;
      world.command(i, { type: "wish", isEligible, weight: weight === 1 ? 3 : 1 });
    }),
  /** A holder ends its work, and asks again. */
  release: (world) =>
    running(world)
      .filter((i) => heldBy(world.nodes[i]!).length > 0)
      .map((i) => fault(`release ${NAMES[i]}`, () => release(world, i))),
  /** All members ask for the same tick. */
  tick: (world) => [
    fault("tick", () => {
      for (const i of members(world)) world.command(i, world.claim(i, "tick:t"));
    }),
  ],
  /** A swap fails for its caller. It has taken effect, or does so after the next call. */
  doubt: (world) =>
    world.network.parcels.flatMap(({ from, body }, index) => {
      if (body.type !== "arbiterCall" || body.value === undefined) return [];
      if (world.around.hosts[from]!.call?.id !== body.id || !running(world).includes(from))
        return [];
      return [false, true].map((isLate) =>
        fault(`doubt ${NAMES[from]}${isLate ? ", late" : ""}`, () => doubt(world, index, isLate)),
      );
    }),
} satisfies Record<string, (world: World) => Fault[]>;

export function heal(world: World): void {
  world.network.blocked.fill(0);
  const { hosts } = world.around;
  for (const [i, { state }] of hosts.entries())
    if (state === "paused") world.amend(i, { state: "running" });
  for (const [i, { protocol, name }] of world.nodes.entries()) {
    for (const [peer, other] of world.nodes.entries()) {
      if (other.name === name || protocol.roster.isLiving(other.name)) continue;
      world.give(i, { type: "signal", signal: { type: "peerUp", peer: peer as PeerId } });
    }
  }
}

export function cut(world: World, side: readonly number[]): void {
  heal(world);
  for (const [one, other] of across(world, side)) world.network.block(one, other);
}

export function split(world: World, side: readonly number[]): void {
  cut(world, side);
  for (const [one, other] of across(world, side)) {
    const peer = other as PeerId;
    world.network.clear(one, other);
    world.give(one, { type: "signal", signal: { type: "peerDown", peer, reason: "failed" } });
    world.give(one, { type: "sessionDown", peer, reason: "dead" });
  }
}

export function reset({ network }: World, one: number, other: number): void {
  network.clear(one, other);
  network.tellEnd(one, other, "replaced");
  network.tellEnd(other, one, "replaced");
}

export function kill(world: World, i: number, reason: "refused" | "replaced" = "refused"): void {
  const { network } = world;
  for (const other of [...world.nodes.keys(), DISK, ARBITER]) network.clear(i, other);
  for (const other of world.nodes.keys()) if (other !== i) network.tellEnd(i, other, reason);
  world.start(i);
  if (reason === "refused") world.amend(i, { state: "dead" });
}

export function restart(world: World, i: number): void {
  if (world.around.hosts[i]!.file === undefined) forget(world, i);
  const { roster } = world.nodes[i]!.protocol;
  kill(world, i, "replaced");
  for (const [peer, { name }] of world.nodes.entries()) {
    if (!roster.hasDeparted(name)) continue;
    const signal = { type: "peerDown", peer: peer as PeerId, reason: "failed" } as const;
    world.give(i, { type: "signal", signal });
  }
  world.open(i);
}

export function retag(world: World, i: number): void {
  const { isEligible, weight } = world.nodes[i]!.ring!.wanted;
  world.command(i, { type: "wish", isEligible: !isEligible, weight });
  if (!isEligible) for (const key of LOCKS) world.command(i, world.claim(i, key));
}

export function release(world: World, i: number): void {
  const claims = [...world.nodes[i]!.ring!.claims.values()];
  for (const { id, key } of claims.filter(({ phase, ttlMs }) => phase === "held" && ttlMs === 0)) {
    world.command(i, { type: "release", id });
    world.command(i, world.claim(i, key));
  }
}

export function doubt(world: World, index: number, isLate: boolean): void {
  const { from, body } = world.network.take(index);
  if (isLate) world.around.lateSwap = body as ArbiterCall;
  else world.serve(body as ArbiterCall);
  world.failCall(from);
}

function forget({ around, nodes }: World, i: number): void {
  around.forgotten = [...around.forgotten, nodes[i]!.ring!.seat];
}

function fault(name: string, strike: () => void): Fault {
  return { name, strike };
}

function each(world: World, kind: string, strike: (i: number) => void): Fault[] {
  return members(world).map((i) => fault(`${kind} ${NAMES[i]}`, () => strike(i)));
}

function running({ around: { hosts } }: World): number[] {
  return [...hosts.keys()].filter((i) => hosts[i]!.state === "running");
}

function members(world: World): number[] {
  return running(world).filter((i) => world.nodes[i]!.ring?.wanted.isClosing === false);
}

function pairs({ nodes }: World): [number, number][] {
  const all = [...nodes.keys()];
  return all.flatMap((one) => all.slice(one + 1).map((other): [number, number] => [one, other]));
}

/** Of each way to cut the nodes in two, the side without the last node. */
function sides({ nodes }: World): number[][] {
  return Array.from({ length: (1 << (nodes.length - 1)) - 1 }, (_, bits) => {
    return [...nodes.keys()].filter((i) => ((bits + 1) & (1 << i)) !== 0);
  });
}

function across(world: World, side: readonly number[]): [number, number][] {
  const parted = pairs(world).filter(([one, other]) => side.includes(one) !== side.includes(other));
  return parted.flatMap(([one, other]): [number, number][] => [
    [one, other],
    [other, one],
  ]);
}

function named(nodes: readonly number[]): string {
  return nodes.map((i) => NAMES[i]).join("");
}
