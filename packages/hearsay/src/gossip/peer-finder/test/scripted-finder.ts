/** One `PeerFinder`, for whose list, overlay and peers the test speaks. Hosts are numbers, and the node is host 0. */
import { PeerTable } from "../../../core/composition/index.ts";
import { encode, NO_CHANNELS, RecordedEffects, Sfc32 } from "../../../core/kernel/index.ts";
import type {
  Address,
  ExchangeId,
  Instant,
  Message,
  StreamFailure,
  TenantInput,
} from "../../../core/kernel/index.ts";
import type { Contact, PeerEntry } from "../../overlay/index.ts";
import type { FinderCommand, FinderEvent } from "../context.ts";
import { hashOf } from "../departures.ts";
import type { Departure } from "../departures.ts";
import { KnownPeers } from "../known-peers.ts";
import { PeerFinder } from "../peer-finder.ts";
import { INQUIRY, PHASE, REPLY } from "../wire.ts";
import type { InquiryReply } from "../wire.ts";

type Inquiry = ReturnType<typeof INQUIRY.decode>;
/** `paused` accepts connections, but does not answer. */
export type Behaviour = Partial<InquiryReply> | StreamFailure | "silent" | "paused";

export function hosts(count: number, first = 1): number[] {
  return Array.from({ length: count }, (_, i) => first + i);
}

export function entry(host: number): PeerEntry {
  return { name: `n${host}`, address: `10.0.0.1:${1000 + host}` as Address };
}

/** A host's first run has the host's number. */
export function departure(host: number, ageMs = 0): Departure {
  const { name, address } = entry(host);
  return { name: hashOf(name), address: hashOf(address), run: host, ageMs };
}

export class ScriptedFinder {
  readonly machine: PeerFinder;
  readonly known: KnownPeers;
  /** With `undefined`, lookups fail. */
  list: number[] | undefined;
  pageSize = 1000;
  behaviour: (host: number) => Behaviour;
  /** A contact enters an empty view at once. */
  view: number[] = [];
  contacts: readonly Contact[] = [];
  missesProbes = false;
  asked: (Inquiry & { host: number })[] = [];
  events: (FinderEvent["event"] & { at: number })[] = [];
  now = 0 as Instant;
  readonly #rng = new Sfc32(1);
  readonly #dialed = new Map<ExchangeId, number>();
  readonly #unanswered: ExchangeId[] = [];
  readonly #inputs: TenantInput<Message, FinderCommand>[] = [
    { type: "start", channels: NO_CHANNELS },
  ];
  #reply: InquiryReply | undefined;

  constructor(
    source: "seeds" | "discovery" | "some instances",
    list: number[],
    behaviour: (host: number) => Behaviour = () => ({}),
  ) {
    const peers = new PeerTable();
    const members = () =>
      this.view.map(entry).map(({ name, address }) => peers.intern(name, address));
    this.list = list;
    this.behaviour = behaviour;
    this.known = new KnownPeers({
      peers,
      view: {
        get members() {
          return members();
        },
      },
      remembered: () =>
        this.contacts.map(({ address, expects }) => ({
          address,
          name: expects!,
          isSilent: this.missesProbes,
        })),
      findings: () => this.machine,
    });
    this.machine = new PeerFinder({
      self: entry(0),
      origin: "self",
      overlay: "overlay",
      known: this.known,
      source: source === "some instances" ? "discovery" : source,
      listsAll: source === "discovery",
      streamsOnly: false,
      retryMs: (searches) => 1000 * Math.min(32, 2 ** (searches - 1)),
      describe: () => ({ time: 1, maps: [] }),
    });
  }

  get isAlone(): boolean {
    return this.known.isAlone();
  }

  timesOf(type: FinderEvent["event"]["type"]): number[] {
    return this.events.filter((event) => event.type === type).map(({ at }) => at);
  }

  set(
    changes: Partial<
      Pick<this, "list" | "behaviour" | "view" | "missesProbes" | "pageSize" | "asked" | "events">
    >,
  ): this {
    return Object.assign(this, changes);
  }

  command(command: FinderCommand): this {
    this.#inputs.push({ type: "command", command });
    return this.run(0);
  }

  /** A host asks the node. */
  askedBy(host: number, more: Partial<Inquiry> = {}): InquiryReply {
    const exchange = -1 as ExchangeId;
    const unused = { origin: "", epoch: 0, first: 0, last: 0, receiver: "", peers: [] };
    const own = { readsMaps: true, sender: entry(host), joins: "", run: host, departures: [] };
    this.#inputs.push({ type: "accepted", exchange, from: entry(host).address });
    this.#receive(exchange, encode(INQUIRY, { type: "inquiry", ...unused, ...own, ...more }));
    return this.run(0).#reply!;
  }

  /** The reply to the first inquiry that has met silence arrives only now. */
  answersLate(): this {
    const exchange = this.#unanswered.shift()!;
    this.#answer(exchange, this.#dialed.get(exchange)!, {});
    return this.run(0);
  }

  run(ms: number): this {
    const end = (this.now + ms) as Instant;
    while (this.#inputs.length > 0 || this.machine.deadline <= end) {
      if (this.#inputs.length === 0) this.now = this.machine.deadline;
      this.#handle(this.#inputs.shift() ?? { type: "timeout" });
      if (this.machine.deadline <= this.now) throw new Error("a timer is still due");
    }
    this.now = end;
    return this;
  }

  #handle(input: TenantInput<Message, FinderCommand>): void {
    const effects = new RecordedEffects();
    this.machine.handle(input, this.now, this.#rng, effects);
    for (const effect of effects.take()) {
      if (effect.type === "dial") this.#dialed.set(effect.exchange, hostAt(effect.to));
      if (effect.type === "write") this.#onWrite(effect.exchange, effect.bytes);
      if (effect.type === "notify" && "event" in effect.event)
        this.#onEvent(effect.event as FinderEvent);
    }
  }

  #onEvent({ event }: FinderEvent): void {
    this.events.push({ ...event, at: this.now });
    if (event.type === "contacts") {
      this.contacts = event.contacts;
      if (this.view.length === 0) this.view = [hostAt(event.contacts.at(-1)!.address)];
      this.#inputs.push({ type: "command", command: { type: "review" } });
    } else if (event.type === "lookUp") {
      const end = Number(event.from ?? 0) + this.pageSize;
      const addresses = this.list
        ?.slice(end - this.pageSize, end)
        .map((host) => entry(host).address);
      const next = end < (this.list?.length ?? 0) ? `${end}` : undefined;
      const page = addresses
        ? { addresses, next, unresolved: [] }
        : { unresolved: [{ address: "discovery", reason: "down" }] };
      this.#inputs.push({ type: "command", command: { type: "listed", ...page } });
    }
  }

  #onWrite(exchange: ExchangeId, bytes: Uint8Array): void {
    const host = this.#dialed.get(exchange);
    if (host === undefined)
      return void (this.#reply = REPLY.decode(bytes, REPLY.prefix.length, bytes.length));
    this.asked.push({ ...INQUIRY.decode(bytes, INQUIRY.prefix.length, bytes.length), host });
    const result = this.behaviour(host);
    if (result === "silent") return void this.#unanswered.push(exchange);
    if (result === "paused") return void this.#inputs.push({ type: "opened", exchange });
    if (typeof result === "string")
      return void this.#inputs.push({ type: "failed", exchange, reason: result });
    this.#answer(exchange, host, result);
  }

  #answer(exchange: ExchangeId, host: number, result: Partial<InquiryReply>): void {
    const usual = {
      overlay: "overlay",
      hasAll: false,
      time: 1,
      maps: [],
      phase: PHASE.ready,
      run: host,
      departures: [],
    };
    this.#receive(
      exchange,
      encode(REPLY, { type: "inquiryReply", ...entry(host), ...usual, ...result }),
    );
  }

  #receive(exchange: ExchangeId, bytes: Uint8Array): void {
    this.#inputs.push({ type: "chunk", exchange, bytes }, { type: "ended", exchange });
  }
}

function hostAt(address: Address): number {
  return Number(address.split(":")[1]) - 1000;
}
