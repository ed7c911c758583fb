/** One `Directory` named "self". The test plays the tenants, the membership and the peers. */
import { PeerTable } from "../../../core/composition/index.ts";
import { channelBit, HAS_DIRECTORY, NEVER, NO_CHANNELS } from "../../../core/kernel/index.ts";
import { RecordedEffects, Sfc32 } from "../../../core/kernel/index.ts";
import type { Address, ChannelSet, DirectoryInput, Instant } from "../../../core/kernel/index.ts";
import type { NodeSignal, PeerId, SessionEnd, TenantInput } from "../../../core/kernel/index.ts";
import type { TenantEffect } from "../../../core/kernel/index.ts";
import type { DirectoryCommand } from "../directory.ts";
import { Directory } from "../directory.ts";
import type { DirectoryMessage, RowChanges, RowVersion } from "../wire.ts";

type Post<T> = Extract<DirectoryMessage, { type: T }> & { to: string; at: number };

export const EPOCH = 10;
/** The first version of each peer's process. */
export const FIRST = 100;

class Effects extends RecordedEffects<DirectoryMessage> {
  signals: DirectoryInput[] = [];
  /** What the sessions report about all peers. */
  readonly line = { silentSince: NEVER, arrivingSince: NEVER };

  silentSince(): Instant {
    return this.line.silentSince;
  }

  arrivingSince(): Instant {
    return this.line.arrivingSince;
  }

  signalDirectory(input: DirectoryInput): void {
    this.signals.push(input);
  }
}

/** Each step also runs the timers that are due. `effects` and `signals` show the latest step. */
export class ScriptedDirectory {
  readonly peers = new PeerTable();
  readonly degraded = new Set<string>();
  readonly zones: Record<string, string>;
  readonly machine: Directory;
  effects: (TenantEffect<DirectoryMessage> & { at: number })[] = [];
  signals: DirectoryInput[] = [];
  now = 0 as Instant;
  readonly #rng = new Sfc32(1);
  readonly #recorded = new Effects();
  /** The id of the latest multicast to each member. */
  readonly #multicasts = new Map<string, number>();

  constructor(members: Iterable<string>, zones: Record<string, string> = {}) {
    this.zones = zones;
    this.machine = new Directory({
      name: "self",
      epoch: EPOCH,
      peers: this.peers,
      zoneOf: (member) => zones[member] ?? "",
      degraded: { names: this.degraded },
    });
    for (const name of members) this.up(name);
  }

  /** The changes in the multicast of the latest step. */
  get changes(): RowChanges | undefined {
    return this.posts("changes")[0]?.changes;
  }

  /** Sets what the sessions report about all peers. */
  line(times: { silentSince?: number; arrivingSince?: number }): this {
    Object.assign(this.#recorded.line, times);
    return this;
  }

  posts<T extends DirectoryMessage["type"]>(type: T): Post<T>[] {
    return this.effects.flatMap((effect) => {
      if (effect.type !== "post" || effect.message.type !== type) return [];
      return { ...effect.message, to: this.peers.nameOf(effect.peer), at: effect.at } as Post<T>;
    });
  }

  /** The other members that have a topic open. */
  subscribers(topic: string): string[] {
    return this.machine.membersWith("topic", topic).map((peer) => this.peers.nameOf(peer));
  }

  /** A member named "old" has no directory. */
  peer(name: string, port = 1): PeerId {
    const peer = this.peers.intern(name, `10.0.0.1:${port}` as Address);
    const channels = name === "old" ? NO_CHANNELS : (channelBit(HAS_DIRECTORY) as ChannelSet);
    this.peers.setChannels(peer, channels);
    return peer;
  }

  up(name: string, port = 1): this {
    return this.signal({ type: "peerUp", peer: this.peer(name, port) });
  }

  down(name: string, reason: "failed" | "left" = "failed"): this {
    return this.signal({ type: "peerDown", peer: this.peer(name), reason });
  }

  signal(signal: NodeSignal): this {
    return this.input({ type: "signal", signal });
  }

  receive(name: string, message: DirectoryMessage): this {
    const peer = this.peer(name);
    const from = this.peers.addressOf(peer);
    return this.input({ type: "message", message, peer, from, carrier: "link", isPosted: true });
  }

  /** Receives a member's multicast. By default, it has the whole row and is no survey. */
  multicastOf(member: string, more: Partial<RowChanges> = {}, via = member): this {
    const row = { member, run: FIRST, version: FIRST + 1, base: FIRST, keys: [], closed: [] };
    return this.receive(via, { type: "changes", id: 7, reach: 0, changes: { ...row, ...more } });
  }

  ack(name: string, ...versions: RowVersion[]): this {
    return this.receive(name, { type: "echo", id: this.#multicasts.get(name)!, versions });
  }

  wake(): this {
    return this.tell({ type: "wake" });
  }

  declare(name: string, isOpen = true): this {
    return this.tell({ type: "declare", kind: "topic", name, isOpen });
  }

  session(
    name: string,
    type: "sessionFull" | "sessionFree" | "sessionDown",
    reason: SessionEnd = "overLimit",
  ): this {
    const input = { type, peer: this.peer(name), reason, unsent: [] };
    this.machine.handleSession(input, this.now, this.#rng, this.#recorded);
    return this.run(0);
  }

  input(input: TenantInput<DirectoryMessage, DirectoryCommand>): this {
    this.machine.handle(input, this.now, this.#rng, this.#recorded);
    return this.run(0);
  }

  run(ms: number): this {
    const end = (this.now + ms) as Instant;
    this.effects = [];
    this.#collect();
    for (let turns = 0; this.machine.deadline <= end; turns++) {
      if (turns > 1000) throw new Error("a timer stays due");
      this.now = this.machine.deadline;
      this.machine.handle({ type: "timeout" }, this.now, this.#rng, this.#recorded);
      this.#collect();
    }
    this.now = end;
    this.signals = this.#recorded.signals.splice(0);
    for (const { to, id } of this.posts("changes")) this.#multicasts.set(to, id);
    return this;
  }

  tell(input: DirectoryInput): this {
    this.machine.handleDirectory(input, this.now, this.#rng, this.#recorded);
    return this.run(0);
  }

  #collect(): void {
    for (const effect of this.#recorded.take()) this.effects.push({ ...effect, at: this.now });
  }
}
