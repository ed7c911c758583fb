/**
 * One protocol machine, whose peers, application and clock a test plays. Nothing repairs a broken
 * step, so each rule can be tested alone.
 *
 *     const node = new Scripted((peers) => new Channels(peers)).up("b");
 *     expect(node.command({ type: "open", name: "c" }).lines).toEqual(["b: open 1 c"]);
 *
 * Inputs return the node, so they chain. `script.ts` has the clock and the log, and `outputs.ts`
 * has the queries. A subclass adds a protocol's own phrases, and overrides `record` to let peers
 * react, or the `describe` methods to shorten the lines.
 */
import { encode, NO_CHANNELS, NO_PEER, RecordedEffects, RELEASE } from "../../kernel/index.ts";
import type { Address, Carrier, ChannelSet, Command, DirectoryInput } from "../../kernel/index.ts";
import type { InternalSignal, Message, MessageType, NodeEvent } from "../../kernel/index.ts";
import type { PeerId, PathQueries, Rng, SessionEnd, SessionInput } from "../../kernel/index.ts";
import type { StreamFailure, Tenant, TenantInput, UpperEffects } from "../../kernel/index.ts";
import { Sfc32 } from "../../kernel/index.ts";
import { PeerTable } from "../peer-table.ts";
import { withHidden } from "./outputs.ts";
import type { Effect } from "./outputs.ts";
import { Script } from "./script.ts";

type MessageOf<T extends Tenant> = ReturnType<T["wire"]["messages"][number]["decode"]>;
type CommandOf<T extends Tenant> = CommandIn<Parameters<T["handle"]>[0]> & Command;
type CommandIn<Input> = Input extends { type: "command"; command: infer C } ? C : never;

const ALL_CHANNELS = 0x7fff_ffff as ChannelSet;

/** A peer's name and its usual address. */
export function entryOf(name: string): { name: string; address: Address } {
  const host = [...name].reduce((sum, letter) => (sum * 131 + letter.charCodeAt(0)) % 2 ** 24, 0);
  return { name, address: `10.${host >> 16}.${(host >> 8) & 255}.${host & 255}:7946` as Address };
}

/** Returns a message as its receiver decodes it. */
export function recoded<M extends Message>(codecs: readonly MessageType<M>[], message: M): M {
  const bytes = encode(
    codecs.find(({ type }) => type === message.type)!,
    message,
  );
  const codec = codecs.find(({ prefix }) => prefix.every((byte, i) => bytes[i] === byte))!;
  return codec.decode(bytes, codec.prefix.length, bytes.length);
}

/** Chooses at random, but gives each random delay its mean. */
export function withMeanDelays(seed = 1): Rng {
  const random = new Sfc32(seed);
  const rng: Rng = { below: (bound) => random.below(bound), unit: () => 0.5, fork: () => rng };
  return rng;
}

/** The values of the fields that are not objects, separated by spaces. */
export function wordsOf(fields: object): string {
  const values = Object.values(fields).flat();
  return values.filter((value) => value !== undefined && typeof value !== "object").join(" ");
}

/** `Name` is `number` for a machine whose peer table is a stub: a peer's number is then its id. */
export class Scripted<
  Machine extends Tenant,
  E extends NodeEvent = NodeEvent,
  Name extends string | number = string,
  M extends Message = MessageOf<Machine>,
> extends Script<Machine, M, E, Name> {
  readonly peers = new PeerTable();
  /** The protocols of each new peer. A peer named `old` has none. */
  protected channels: ChannelSet = ALL_CHANNELS;
  /** How messages arrive: by default in a session if the machine has sessions, or else on a link. */
  protected carrier: Carrier | "session" | undefined;
  /** Whether messages pass through their codec, in both directions. */
  protected recodes = false;
  /** The types of effects that the lines omit. */
  protected unlisted: Effect["type"][] = [];
  readonly #ids = new Map<string, PeerId>();
  readonly #names = new Map<PeerId, string>();
  readonly #pending: Effect<M>[] = [];
  readonly #recorder = Object.assign(new RecordedEffects<M>(), {
    signalDirectory: (input: DirectoryInput) => {
      this.#pending.push(...this.#recorder.take(), { type: "signalDirectory", input });
    },
  });

  /** A subclass may assign `machine` instead. */
  constructor(make?: (peers: PeerTable) => Machine) {
    super();
    if (make !== undefined) this.machine = make(this.peers);
  }

  /** The test holds one reference to each peer. `b'` is a peer named `b` at another address. */
  peer(name: Name): PeerId {
    if (typeof name === "number") return name as number as PeerId;
    if (!this.#ids.has(name)) {
      const peer = this.peers.intern(name.replace("'", ""), this.addressOf(name));
      this.peers.setChannels(peer, name === "old" ? NO_CHANNELS : this.channels);
      if (name !== "old") this.peers.setRelease(peer, RELEASE);
      this.#ids.set(name, peer);
      this.#names.set(peer, name);
    }
    return this.#ids.get(name)!;
  }

  addressOf(name: Name): Address {
    return entryOf(`${name}`).address;
  }

  nameOf(peer: PeerId): Name {
    return (this.#names.get(peer) ??
      (this.peers.has(peer) ? this.peers.nameOf(peer) : peer)) as Name;
  }

  /** The sorted names of these peers. */
  namesOf(peers: Iterable<PeerId>): Name[] {
    return Array.from(peers, (peer) => this.nameOf(peer)).sort();
  }

  /** A view or sampler that always chooses the first of the peers that `names` returns. */
  viewOf(names: () => Iterable<Name>) {
    const members = () => Array.from(names(), (name) => this.peer(name));
    return {
      get members() {
        return members();
      },
      get size() {
        return members().length;
      },
      sample: (count: number) => members().slice(0, count),
    };
  }

  /** Answers the machine's queries about links and sessions, or takes its commands to other tenants. */
  provide(queries: PathQueries & Partial<UpperEffects>): this {
    Object.assign(this.#recorder, queries);
    return this;
  }

  /** Calls any method of the machine, and records the effects. */
  invoke(work: (effects: never) => unknown): this {
    return this.step(() => {
      work(this.#recorder as never);
      for (const effect of [...this.#pending.splice(0), ...this.#recorder.take()]) {
        const isRecoded = this.recodes && "message" in effect;
        this.record(isRecoded ? { ...effect, message: this.#recoded(effect.message) } : effect);
      }
    });
  }

  input(input: TenantInput<M, CommandOf<Machine>>): this {
    return this.invoke((effects) => this.machine.handle(input, this.now, this.rng, effects));
  }

  start(): this {
    return this.input({ type: "start", channels: NO_CHANNELS });
  }

  timeout(): this {
    return this.input({ type: "timeout" });
  }

  command(command: CommandOf<Machine>): this {
    return this.input({ type: "command", command });
  }

  /** Without a name, the message comes from the address of `?`, which belongs to no peer. */
  receive(name: Name | undefined, sent: M, carrier = this.carrier): this {
    const message = this.recodes ? this.#recoded(sent) : sent;
    const peer = name === undefined ? NO_PEER : this.peer(name);
    const from = this.addressOf(name ?? ("?" as Name));
    carrier ??= this.machine.wire.sessions === undefined ? "link" : "session";
    const way =
      carrier === "session" ? ({ carrier: "link", isPosted: true } as const) : { carrier };
    return this.input({ type: "message", message, peer, from, ...way });
  }

  signal(type: InternalSignal["type"], name: Name, more: object = {}): this {
    return this.input({
      type: "signal",
      signal: { type, peer: this.peer(name), ...more } as never,
    });
  }

  /** These peers become members. */
  up(...names: Name[]): this {
    return this.step(() => names.forEach((name) => this.signal("peerUp", name)));
  }

  down(name: Name, reason: "failed" | "left" | "moved" | "forgotten" = "failed"): this {
    return this.signal("peerDown", name, { reason });
  }

  linkUp(name: Name): this {
    return this.input({ type: "linkUp", peer: this.peer(name) });
  }

  linkFree(name: Name): this {
    return this.input({ type: "linkFree", peer: this.peer(name) });
  }

  linkDown(name: Name, reason: StreamFailure | "closed" = "reset"): this {
    return this.input({ type: "linkDown", peer: this.peer(name), reason });
  }

  session(type: SessionInput["type"], name: Name, more: object = {}): this {
    const input = { type, peer: this.peer(name), ...more } as SessionInput;
    return this.invoke((effects) =>
      this.machine.handleSession!(input, this.now, this.rng, effects),
    );
  }

  sessionDown(name: Name, reason: SessionEnd = "overLimit", unsent: number[] = []): this {
    return this.session("sessionDown", name, { reason, unsent });
  }

  fromDirectory(input: DirectoryInput): this {
    return this.invoke((effects) =>
      this.machine.handleDirectory!(input, this.now, this.rng, effects),
    );
  }

  /** Adds an effect to the log, after the machine has handled the input that caused it. */
  protected record(effect: Effect<M>): void {
    const { peer, address, to: dialed } = effect as { peer?: PeerId; address?: Name; to?: Name };
    const to = (peer === undefined ? (address ?? dialed) : this.nameOf(peer)) as Name;
    const line = this.unlisted.includes(effect.type) ? "" : this.describe(effect, to);
    this.append(withHidden(effect, { at: this.now, to, line, kind: this.kindOf(effect) }));
  }

  protected kindOf(effect: Effect<M>): string {
    if ("message" in effect) return effect.message.type;
    return ("event" in effect ? effect.event : "input" in effect ? effect.input : effect).type;
  }

  protected describe(effect: Effect<M>, to: Name): string {
    if ("message" in effect) return `${to ?? effect.type}: ${this.describeMessage(effect.message)}`;
    if (effect.type === "notify") return this.describeEvent(effect.event as E);
    if (effect.type === "signalDirectory") return wordsOf(effect.input);
    if (effect.type === "signal") return `${effect.signal.type} ${this.nameOf(effect.signal.peer)}`;
    return wordsOf("peer" in effect ? { ...effect, peer: to } : effect);
  }

  protected describeMessage(message: M): string {
    return wordsOf(message);
  }

  protected describeEvent(event: E): string {
    return wordsOf(event);
  }

  #recoded(message: M): M {
    return recoded(this.machine.wire.messages, message) as M;
  }
}
