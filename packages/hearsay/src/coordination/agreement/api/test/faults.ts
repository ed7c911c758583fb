/**
 * What can happen to the model between two steps: faults, and changes of members.
 * @module
 */
import type { PeerId } from "../../../../core/kernel/index.ts";
import { crash, live, neverMet, respawn, victimSets } from "./crashes.ts";
import { closeWatches, moveToOtherCluster, takeAddress, writeOff } from "./fates.ts";
import { NAMES } from "./model-node.ts";
import { ARBITER, DISK } from "./network.ts";
import type { ArbiterCall, CallKind } from "./network.ts";
import { heldBy } from "./properties.ts";
import { afterCrash } from "./separate-rings.ts";
import type { ModelState } from "./model-state.ts";

export interface Fault {
  readonly name: string;
  inject(): void;
}

export type FaultKind = keyof typeof FAULTS;

/** For each kind, all its instances in the present state. A fault of the network ends the one before. */
export const FAULTS = {
  /** Into two sides, in each way. Messages wait, and the failure detector notices nothing. */
  cut: (model) => sides(model).map((side) => fault(`cut ${named(side)}`, () => cut(model, side))),
  /** The same, but messages are lost, and each side declares the other dead. */
  split: (model) =>
    sides(model).map((side) => fault(`split ${named(side)}`, () => split(model, side))),
  /** All others declare one node dead and lose its messages, and that node notices nothing. */
  shun: (model) => each(model, "shun", (i) => shun(model, i)),
  /** One link delays, in one direction. */
  delay: (model) =>
    pairs(model)
      .flatMap((pair) => [pair, pair.toReversed()])
      .map((pair) =>
        fault(`delay ${named(pair)}`, () => {
          heal(model);
          model.network.block(pair[0]!, pair[1]!);
        }),
      ),
  /** A process stands still: it reads nothing, and no timer fires. */
  pause: (model) =>
    each(model, "pause", (i) => {
      heal(model);
      for (let from = 0; from <= ARBITER; from++) model.network.block(from, i);
      model.updateHost(i, { state: "paused" });
    }),
  /** A disk, or the way to the arbiter, stands still. */
  stall: (model) =>
    each(model, "stall", (i) => {
      heal(model);
      model.network.block(DISK, i);
      model.network.block(i, ARBITER);
    }),
  heal: (model) => (model.network.isWhole ? [] : [fault("heal", () => heal(model))]),
  /** A session ends, and what it held is lost. */
  reset: (model) =>
    pairs(model).map((pair) => fault(`reset ${named(pair)}`, () => reset(model, pair[0], pair[1]))),
  /** A new process under the same name, with the disk if there is one. Writes under way are lost. */
  restart: (model) => each(model, "restart", (i) => restart(model, i)),
  wipe: (model) =>
    each(model, "wipe", (i) => {
      model.updateHost(i, { file: undefined });
      restart(model, i);
    }),
  kill: (model) => each(model, "kill", (i) => kill(model, i)),
  /** A host is lost, and the partition or pause of the other nodes ends. */
  lose: (model) =>
    each(model, "lose", (i) => {
      kill(model, i);
      heal(model);
    }),
  /** A new process reads its vote file, but opens the ring only with a later `join`. */
  reboot: (model) => running(model).map((i) => fault(`reboot ${NAMES[i]}`, () => reboot(model, i))),
  /** A process that has not opened the map serves its snapshot to another node. */
  lend: (model) =>
    running(model)
      .filter((i) => model.around.hosts[i]!.isUnopened)
      .map((i) =>
        fault(`lend ${NAMES[i]}`, () =>
          model.handle(i, { type: "command", command: { type: "lent", ring: model.ringName } }),
        ),
      ),
  /** Some processes exit, and the platform reports it. */
  crash: (model) =>
    victimSets(model).map((set) => fault(`crash ${named(set)}`, () => crash(model, set))),
  respawn: (model) =>
    [...model.nodes.keys()]
      .filter((i) => !live(model).includes(i))
      .map((i) => fault(`respawn ${NAMES[i]}`, () => respawn(model, i))),
  /** A process is killed, and its watches close. No exit is reported. */
  fin: (model) =>
    each(model, "fin", (i) => {
      closeWatches(model, i);
      kill(model, i);
    }),
  /** A proxy closes the watches of a paused process, and then passes no connection. */
  mislead: (model) =>
    each(model, "mislead", (i) => {
      cut(model, [i]);
      model.network.block(i, i);
      model.updateHost(i, { state: "paused" });
      closeWatches(model, i);
    }),
  /** That process runs again, and refutes its death by datagrams. */
  thaw: (model) =>
    [...model.nodes.keys()]
      .filter((i) => model.around.hosts[i]!.state === "paused")
      .map((i) => fault(`thaw ${NAMES[i]}`, () => cut(model, [i]))),
  /** A host reboots, and the spare node starts at its address. */
  replace: (model) =>
    each(model, "replace", (i) => {
      writeOff(model, i);
      kill(model, i);
      takeAddress(model, i);
    }),
  /** A running node loses its address to the spare node. */
  usurp: (model) =>
    each(model, "usurp", (i) => {
      writeOff(model, i);
      split(model, [i]);
      model.handle(i, { type: "command", command: { type: "address", isLost: true } });
      takeAddress(model, i);
    }),
  /** A side loses its network and its lookups, and discovery drops it. */
  drop: (model) =>
    sides(model).map((side) =>
      fault(`drop ${named(side)}`, () => {
        for (const i of side) writeOff(model, i);
        for (const i of side) model.updateHost(i, { isUnlisted: true });
        split(model, side);
      }),
    ),
  /** Discovery lists the dropped nodes again, and the partition lasts. */
  relist: (model) => [
    fault("relist", () => {
      for (const i of model.nodes.keys()) model.updateHost(i, { isUnlisted: false });
    }),
  ],
  /** A node restarts with another cluster name. */
  rename: (model) =>
    each(model, "rename", (i) => {
      moveToOtherCluster(model, i);
      kill(model, i);
    }),
  /** Before the ring exists: two sides that know each other only from discovery's list. */
  estrange: (model) =>
    sides(model)
      .filter(() => model.nodes.every(({ ring }) => ring?.attempts === 1))
      .map((side) =>
        fault(`estrange ${named(side)}`, () => {
          cut(model, side);
          for (const [one, other] of across(model, side)) neverMet(model, one, other);
        }),
      ),
  join: (model) =>
    running(model)
      .filter((i) => model.nodes[i]!.ring === undefined)
      .map((i) => fault(`join ${NAMES[i]}`, () => model.open(i))),
  leave: (model) =>
    each(model, "leave", (i) => {
      forget(model, i);
      model.command(i, { type: "close" });
    }),
  /** A node loses the tags of the ring, or gets them back. */
  retag: (model) => each(model, "retag", (i) => retag(model, i)),
  reweigh: (model) =>
    each(model, "reweigh", (i) => {
      const { isEligible, weight } = model.nodes[i]!.ring!.wanted;
      model.command(i, { type: "wish", isEligible, weight: weight === 1 ? 3 : 1 });
    }),
  /** A holder ends its work, and asks again. */
  release: (model) =>
    running(model)
      .filter((i) => heldBy(model.nodes[i]!).length > 0)
      .map((i) => fault(`release ${NAMES[i]}`, () => release(model, i))),
  /** All members ask for the same tick. */
  tick: (model) => [
    fault("tick", () => {
      for (const i of members(model)) model.command(i, model.claim(i, "tick:t"));
    }),
  ],
  /** A call to each node that considers itself the leader. `fill` causes a checkpoint. */
  add: (model) => call(model, "add"),
  latest: (model) => call(model, "latest"),
  fill: (model) => call(model, "fill"),
  /** An operator removes all dead nodes, by a command at one member. */
  forceLeave: (model) => {
    const dead = [...model.nodes.keys()].filter(
      (i) => model.isDead(i) && !model.around.dismissed.includes(i),
    );
    return dead.length === 0 ? [] : each(model, "forceLeave", (i) => forceLeave(model, i, dead));
  },
  /** The same for a member that is alive and reachable, which must change nothing. */
  mistake: (model) =>
    each(model, "mistake", (i) =>
      dismiss(model, members(model).find((other) => other !== i) ?? i, i),
    ),
  /** A swap fails for its caller. It has taken effect, or does so after the next call. */
  doubt: (model) =>
    model.network.inFlight.flatMap(({ from, body }, index) => {
      if (body.type !== "arbiterCall" || body.value === undefined) return [];
      if (model.around.hosts[from]!.call?.id !== body.id || !running(model).includes(from))
        return [];
      return [false, true].map((isLate) =>
        fault(`doubt ${NAMES[from]}${isLate ? ", late" : ""}`, () => doubt(model, index, isLate)),
      );
    }),
} satisfies Record<string, (model: ModelState) => Fault[]>;

export function heal(model: ModelState): void {
  model.network.blocked.fill(0);
  const { hosts } = model.around;
  for (const [i, { state }] of hosts.entries())
    if (state === "paused") model.updateHost(i, { state: "running" });
  for (const [i, { protocol, name }] of model.nodes.entries()) {
    for (const [peer, other] of model.nodes.entries()) {
      if (model.around.dismissed.includes(peer)) continue;
      if (other.name === name || protocol.cluster.live.has(other.name)) continue;
      if (hosts[peer]!.state === "dead") continue;
      model.handle(i, { type: "signal", signal: { type: "peerUp", peer: peer as PeerId } });
    }
  }
}

export function cut(model: ModelState, side: readonly number[]): void {
  heal(model);
  for (const [one, other] of across(model, side)) model.network.block(one, other);
}

export function split(model: ModelState, side: readonly number[]): void {
  cut(model, side);
  for (const [one, other] of across(model, side)) declareDead(model, one, other);
}

export function shun(model: ModelState, i: number): void {
  cut(model, [i]);
  for (const other of model.nodes.keys()) {
    if (other === i) continue;
    declareDead(model, other, i);
    model.network.reportEnd(other, i, "replaced");
  }
}

function declareDead(model: ModelState, one: number, other: number): void {
  const peer = other as PeerId;
  model.network.clear(one, other);
  model.handle(one, { type: "signal", signal: { type: "peerDown", peer, reason: "failed" } });
  model.handle(one, { type: "sessionDown", peer, reason: "dead" });
}

export function reset({ network }: ModelState, one: number, other: number): void {
  network.clear(one, other);
  network.reportEnd(one, other, "replaced");
  network.reportEnd(other, one, "replaced");
}

export function kill(
  model: ModelState,
  i: number,
  reason: "refused" | "replaced" = "refused",
): void {
  const { network, around } = model;
  around.separate &&= afterCrash(around.separate, i);
  for (const other of [...model.nodes.keys(), DISK, ARBITER]) network.clear(i, other);
  for (const other of model.nodes.keys()) if (other !== i) network.reportEnd(i, other, reason);
  model.start(i);
  if (reason === "refused") model.updateHost(i, { state: "dead" });
}

export function restart(model: ModelState, i: number): void {
  if (model.around.hosts[i]!.file === undefined) forget(model, i);
  const { cluster } = model.nodes[i]!.protocol;
  kill(model, i, "replaced");
  for (const [peer, { name }] of model.nodes.entries()) {
    if (!cluster.hasDeparted(name)) continue;
    const signal = { type: "peerDown", peer: peer as PeerId, reason: "failed" } as const;
    model.handle(i, { type: "signal", signal });
  }
  model.open(i);
}

function reboot(model: ModelState, i: number): void {
  const { file: bytes } = model.around.hosts[i]!;
  kill(model, i, "replaced");
  if (bytes === undefined) return;
  model.updateHost(i, { isUnopened: true });
  model.handle(i, { type: "command", command: { type: "readingVotes", isReading: true } });
  const commands = [
    { type: "stored", ring: model.ringName, bytes },
    { type: "readingVotes", isReading: false },
  ] as const;
  for (const command of commands) model.network.send(DISK, i, { type: "command", command });
}

export function retag(model: ModelState, i: number): void {
  const { isEligible, weight } = model.nodes[i]!.ring!.wanted;
  model.command(i, { type: "wish", isEligible: !isEligible, weight });
  if (!isEligible) for (const key of model.locks) model.command(i, model.claim(i, key));
}

export function release(model: ModelState, i: number): void {
  const claims = [...model.nodes[i]!.ring!.claims.values()];
  for (const { id, key } of claims.filter(({ phase, ttlMs }) => phase === "held" && ttlMs === 0)) {
    model.command(i, { type: "release", id });
    model.command(i, model.claim(i, key));
  }
}

export function doubt(model: ModelState, index: number, isLate: boolean): void {
  const { from, body } = model.network.take(index);
  if (isLate) model.around.lateSwap = body as ArbiterCall;
  else model.serve(body as ArbiterCall);
  model.failCall(from);
}

function forceLeave(model: ModelState, at: number, dead: readonly number[]): void {
  const { around } = model;
  around.dismissed = [...around.dismissed, ...dead];
  for (const peer of dead as PeerId[]) {
    // The operator's command can come before a node's failure detector has noticed the crash.
    dismiss(model, at, peer);
    const signal = { type: "peerDown", peer, reason: "failed" } as const;
    for (const i of model.nodes.keys()) model.network.send(i, i, { type: "signal", signal });
  }
}

function dismiss(model: ModelState, at: number, member: number): void {
  model.handle(at, {
    type: "command",
    command: { type: "dismiss", id: member, name: NAMES[member]! },
  });
}

function call(model: ModelState, kind: CallKind): Fault[] {
  return running(model)
    .filter((i) => model.nodes[i]!.ring?.role.lead !== undefined)
    .map((i) =>
      fault(`${kind} ${NAMES[i]}`, () => model.map?.handle(i, { type: "mapCall", kind })),
    );
}

function forget({ around, nodes }: ModelState, i: number): void {
  around.forgotten = [...around.forgotten, nodes[i]!.ring!.voterId];
}

function fault(name: string, inject: () => void): Fault {
  return { name, inject };
}

function each(model: ModelState, kind: string, inject: (i: number) => void): Fault[] {
  return members(model).map((i) => fault(`${kind} ${NAMES[i]}`, () => inject(i)));
}

function running({ around: { hosts } }: ModelState): number[] {
  return [...hosts.keys()].filter((i) => hosts[i]!.state === "running");
}

function members(model: ModelState): number[] {
  return running(model).filter((i) => model.nodes[i]!.ring?.wanted.isClosing === false);
}

function pairs({ nodes }: ModelState): [number, number][] {
  const all = [...nodes.keys()];
  return all.flatMap((one) => all.slice(one + 1).map((other): [number, number] => [one, other]));
}

/** Of each way to cut the nodes in two, the side without the last node. */
function sides({ nodes }: ModelState): number[][] {
  return Array.from({ length: (1 << (nodes.length - 1)) - 1 }, (_, bits) => {
    return [...nodes.keys()].filter((i) => ((bits + 1) & (1 << i)) !== 0);
  });
}

function across(model: ModelState, side: readonly number[]): [number, number][] {
  const parted = pairs(model).filter(([one, other]) => side.includes(one) !== side.includes(other));
  return parted.flatMap(([one, other]): [number, number][] => [
    [one, other],
    [other, one],
  ]);
}

function named(nodes: readonly number[]): string {
  return nodes.map((i) => NAMES[i]).join("");
}
