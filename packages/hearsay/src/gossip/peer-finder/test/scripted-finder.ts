/** One `PeerFinder`, for whose list, overlay and peers the test speaks. Hosts are numbers, and the node is host 0. */
import type { Effect } from "../../../core/composition/test/outputs.ts";
import { Scripted } from "../../../core/composition/test/scripted.ts";
import { encode, NO_CHANNELS } from "../../../core/kernel/index.ts";
import type {
  Address,
  ExchangeId,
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

export class ScriptedFinder extends Scripted<PeerFinder, FinderEvent["event"]> {
  readonly known: KnownPeers;
  /** With `undefined`, lookups fail. */
  list: number[] | undefined;
  pageSize = 1000;
  behaviour: (host: number) => Behaviour;
  /** A contact enters an empty view at once. */
  view: number[] = [];
  contacts: readonly Contact[] = [];
  missesProbes = false;
  /** The name of the node that answers the roll call at a host. */
  answersRollCall: (host: number) => string | undefined = () => undefined;
  asked: (Inquiry & { host: number })[] = [];
  protected override channels = NO_CHANNELS;
  readonly #dialed = new Map<ExchangeId, number>();
  readonly #unanswered: ExchangeId[] = [];
  #reply: InquiryReply | undefined;

  constructor(
    source: "seeds" | "discovery" | "some instances",
    list: number[],
    behaviour: (host: number) => Behaviour = () => ({}),
  ) {
    super();
    this.react(() => this.start());
    this.list = list;
    this.behaviour = behaviour;
    this.known = new KnownPeers({
      peers: this.peers,
      view: this.viewOf(() => this.view.map((host) => entry(host).name)),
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

  set(changes: Partial<ScriptedFinder>): this {
    return Object.assign(this, changes);
  }

  override command(command: FinderCommand): this {
    this.#queue({ type: "command", command });
    return this.run(0);
  }

  /** A host asks the node. */
  askedBy(host: number, more: Partial<Inquiry> = {}): InquiryReply {
    const exchange = -1 as ExchangeId;
    const unused = { origin: "", epoch: 0, first: 0, last: 0, receiver: "", peers: [] };
    const own = { readsMaps: true, sender: entry(host), joins: "", run: host, departures: [] };
    this.#queue({ type: "accepted", exchange, from: entry(host).address });
    this.#receive(exchange, encode(INQUIRY, { type: "inquiry", ...unused, ...own, ...more }));
    return this.run(0).#reply!;
  }

  /** The reply to the first inquiry that has met silence arrives only now. */
  answersLate(): this {
    const exchange = this.#unanswered.shift()!;
    this.#answer(exchange, this.#dialed.get(exchange)!, {});
    return this.run(0);
  }

  override addressOf(name: string): Address {
    return entry(Number(name.slice(1))).address;
  }

  protected override record(effect: Effect): void {
    if (effect.type === "dial") this.#dialed.set(effect.exchange, hostAt(effect.to));
    if (effect.type === "write") this.#onWrite(effect.exchange, effect.bytes);
    if (effect.type === "notify" && "event" in effect.event)
      this.#onEvent(effect.event as FinderEvent);
  }

  #queue(...inputs: TenantInput<Message, FinderCommand>[]): void {
    for (const input of inputs) {
      this.react(() => {
        if (this.input(input).machine.deadline <= this.now) throw new Error("a timer is still due");
      });
    }
  }

  #onEvent({ event }: FinderEvent): void {
    super.record({ type: "notify", event });
    if (event.type === "contacts") {
      this.contacts = event.contacts;
      if (this.view.length === 0) this.view = [hostAt(event.contacts.at(-1)!.address)];
      this.#queue({ type: "command", command: { type: "review" } });
    } else if (event.type === "rollCall") {
      for (const address of event.addresses) {
        const name = this.answersRollCall(hostAt(address));
        if (name !== undefined)
          this.known.onProbeReply({ name, address }, address, this.now, { notify() {} });
      }
      this.#queue({ type: "command", command: { type: "review" } });
    } else if (event.type === "lookUp") {
      const end = Number(event.from ?? 0) + this.pageSize;
      const addresses = this.list
        ?.slice(end - this.pageSize, end)
        .map((host) => entry(host).address);
      const next = end < (this.list?.length ?? 0) ? `${end}` : undefined;
      const page = addresses
        ? { addresses, next, unresolved: [] }
        : { unresolved: [{ address: "discovery", reason: "down" }] };
      this.#queue({ type: "command", command: { type: "listed", ...page } });
    }
  }

  #onWrite(exchange: ExchangeId, bytes: Uint8Array): void {
    const host = this.#dialed.get(exchange);
    if (host === undefined)
      return void (this.#reply = REPLY.decode(bytes, REPLY.prefix.length, bytes.length));
    this.asked.push({ ...INQUIRY.decode(bytes, INQUIRY.prefix.length, bytes.length), host });
    const result = this.behaviour(host);
    if (result === "silent") return void this.#unanswered.push(exchange);
    if (result === "paused") return this.#queue({ type: "opened", exchange });
    if (typeof result === "string")
      return this.#queue({ type: "failed", exchange, reason: result });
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
    this.#queue({ type: "chunk", exchange, bytes }, { type: "ended", exchange });
  }
}

function hostAt(address: Address): number {
  return Number(address.split(":")[1]) - 1000;
}
