/** One `Exits` named "self". The test plays the membership, the links and the peers. */
import { PeerTable } from "../../../../core/composition/index.ts";
import { channelBit, HAS_DIRECTORY, NO_PEER } from "../../../../core/kernel/index.ts";
import { RecordedEffects, Sfc32 } from "../../../../core/kernel/index.ts";
import type { Address, Carrier, ChannelSet, Instant } from "../../../../core/kernel/index.ts";
import type { NodeSignal, PeerId, TenantInput } from "../../../../core/kernel/index.ts";
import type { TenantEffect } from "../../../../core/kernel/index.ts";
import { Exits } from "../exits.ts";
import type { ExitsCommand } from "../exits.ts";
import type { ExitsMessage } from "../wire.ts";

export const STRANGER = "10.0.0.2:1" as Address;

/** The processes of one name bind the same socket. */
export function processOf(name: string, generation = 1): string {
  return `${generation}/${name}//`;
}

/** `effects` and the getters show the latest step only. */
export class ScriptedExits {
  readonly peers = new PeerTable();
  readonly rows = new Map<string, { peer: PeerId; incarnation: number; state: string }>();
  readonly local: { peer: PeerId; incarnation: number; state: string };
  readonly machine: Exits;
  effects: (TenantEffect<ExitsMessage> & { at: number })[] = [];
  now = 0 as Instant;
  readonly #rng = new Sfc32(1);
  readonly #ids = new Map<string, PeerId>();

  constructor(meetsMembers = true) {
    this.local = { peer: this.peer("self"), incarnation: 1, state: "alive" };
    const members = { local: this.local, member: (name: string) => this.rows.get(name) };
    this.machine = new Exits(this.peers, members, meetsMembers);
  }

  /** The `processExited` signals. */
  get reports(): NodeSignal[] {
    return this.effects.flatMap((effect) => (effect.type === "signal" ? effect.signal : []));
  }

  /** The times at which the host was asked for evidence. */
  get inquiries(): number[] {
    return this.effects.filter(({ type }) => type === "notify").map(({ at }) => at);
  }

  /** The sorted names of the peers that an effect of this type went to. */
  targets(type: "send" | "sendLinked" | "link" | "unlink"): string[] {
    return this.effects
      .flatMap((effect) => (effect.type === type ? this.peers.nameOf(effect.peer) : []))
      .toSorted();
  }

  /** The test holds exactly one reference to each peer. */
  peer(name: string): PeerId {
    if (!this.#ids.has(name)) {
      const peer = this.peers.intern(name, `10.0.0.1:${this.#ids.size + 1}` as Address);
      this.peers.setChannels(peer, channelBit(HAS_DIRECTORY) as ChannelSet);
      this.#ids.set(name, peer);
    }
    return this.#ids.get(name)!;
  }

  /** Releases the test's reference, and returns whether the machine still holds one. */
  retains(name: string): boolean {
    this.peers.release(this.peer(name));
    this.peers.sweep();
    return this.peers.has(this.peer(name));
  }

  named(): this {
    return this.command({ type: "name", process: processOf("self") });
  }

  setRow(name: string, state = "alive", incarnation = 1): this {
    this.rows.set(name, { peer: this.peer(name), incarnation, state });
    return this;
  }

  up(name: string): this {
    return this.setRow(name).signal({ type: "peerUp", peer: this.peer(name) });
  }

  suspect(name: string): this {
    return this.setRow(name, "suspect").signal({ type: "peerSuspected", peer: this.peer(name) });
  }

  linkUp(name: string, process = processOf(name), sent = this.machine.identity): this {
    const identities = { sent, received: { process, incarnation: 1 } };
    return this.input({ type: "linkUp", peer: this.peer(name), identities });
  }

  linkDown(name: string): this {
    return this.input({ type: "linkDown", peer: this.peer(name), reason: "closed" });
  }

  /** Without a name, the message comes from `STRANGER`. */
  receive(name: string | undefined, message: ExitsMessage, carrier: Carrier = "datagram"): this {
    const peer = name === undefined ? NO_PEER : this.peer(name);
    return this.input({ type: "message", message, peer, from: STRANGER, carrier });
  }

  confirm(process: string): this {
    return this.command({ type: "confirm", process });
  }

  miss(process: string): this {
    return this.signal({ type: "processMissing", peer: NO_PEER, process });
  }

  command(command: ExitsCommand): this {
    return this.input({ type: "command", command });
  }

  signal(signal: NodeSignal): this {
    return this.input({ type: "signal", signal });
  }

  input(input: TenantInput<ExitsMessage, ExitsCommand>): this {
    this.effects = [];
    this.#handle(input);
    return this;
  }

  run(ms: number): this {
    const end = (this.now + ms) as Instant;
    this.effects = [];
    while (this.machine.deadline <= end) {
      this.now = this.machine.deadline;
      this.#handle({ type: "timeout" });
      if (this.machine.deadline <= this.now) throw new Error("a timer is still due");
    }
    this.now = end;
    return this;
  }

  #handle(input: TenantInput<ExitsMessage, ExitsCommand>): void {
    const effects = new RecordedEffects<ExitsMessage>();
    this.machine.handle(input, this.now, this.#rng, effects);
    for (const effect of effects.take()) this.effects.push({ ...effect, at: this.now });
  }
}
