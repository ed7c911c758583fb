/**
 * One `ReliableBroadcast`, for whose peers the test speaks. Each step returns what the node has done.
 *
 * The node's origin is "self". It starts at the time 0 with the stamp `START`, and has a round of
 * repair at each multiple of two seconds. Messages of repair pass through their codec both ways.
 */
import { PeerTable } from "../../../core/composition/index.ts";
import {
  channelBit,
  encode,
  NO_CHANNELS,
  RecordedEffects,
  Sfc32,
} from "../../../core/kernel/index.ts";
import type {
  Address,
  Carrier,
  Instant,
  Message,
  PeerId,
  StreamFailure,
  TenantEffect,
  TenantInput,
} from "../../../core/kernel/index.ts";
import { GREATEST_STAMP } from "../../broadcast/publication.ts";
import { KnownPeers } from "../../peer-finder/index.ts";
import { FixedFindings } from "../../peer-finder/test/fixed-findings.ts";
import { resolveRepairConfig } from "../../repair/config.ts";
import type { RepairConfig } from "../../repair/config.ts";
import type { EvictionMark } from "../eviction-marks.ts";
import type { Ranges } from "../number-ranges.ts";
import { ReliableBroadcast } from "../reliable-broadcast.ts";
import type { ReliableCommand } from "../reliable-broadcast.ts";
import { READS_SUMMARIES } from "../wire.ts";
import type {
  Fetch,
  FetchedMessage,
  OfferMessage,
  PublisherRow,
  Receipt,
  ReliableMessage,
  SummaryMessage,
} from "../wire.ts";
import { Outputs } from "./outputs.ts";
import type { Output, Sent } from "./outputs.ts";
import { SilentBroadcaster } from "./silent-broadcaster.ts";

/** A stamp counts ticks of 10 ms. */
export const START = 100_000;
/** The horizon of `agedNode()`. */
export const HORIZON: number = START + 10;

export interface Setup extends Partial<RepairConfig> {
  readonly origin?: string;
  /** By default, the peer "a". */
  readonly view?: string[];
  /** The peers whose links are up: by default, the view. */
  readonly linked?: string[];
  /** Peers outside the view. A peer whose name begins with "seed" is a seed. */
  readonly remembered?: string[];
  /** Whether the overlay has no links, as with rumors. */
  readonly hasDatagrams?: boolean;
  readonly isStandalone?: boolean;
  /** Whether no seed has answered yet. */
  readonly isJoining?: boolean;
  readonly frameBytes?: number;
  /** The result of each random choice among `count` values: by default, the last value. */
  readonly choose?: (count: number) => number;
}

export class ScriptedNode {
  readonly machine: ReliableBroadcast;
  readonly inner: SilentBroadcaster = new SilentBroadcaster();
  readonly peers: PeerTable = new PeerTable();
  readonly findings: FixedFindings = new FixedFindings();
  readonly known: KnownPeers;
  readonly repair: RepairConfig;
  /** The peers whose links are in the middle of a message. */
  receiving: string[] = [];
  view: string[];
  remembered: string[];
  now = 0;
  readonly #hosts: string[] = [];
  readonly #rng: Sfc32;
  readonly #effects = Object.assign(new RecordedEffects(), {
    isReceiving: (peer?: PeerId) =>
      this.receiving.some((name) => peer === undefined || name === this.peers.nameOf(peer)),
  });

  constructor({
    origin = "self",
    view = ["a"],
    linked = view,
    remembered = [],
    hasDatagrams = false,
    isStandalone = false,
    isJoining = isStandalone,
    frameBytes = 1 << 20,
    choose = (count) => count - 1,
    ...repair
  }: Setup = {}) {
    const members = (): PeerId[] => this.view.map((name) => this.idOf(name));
    this.view = view;
    this.remembered = remembered;
    this.repair = resolveRepairConfig(repair);
    this.#rng = Object.assign(new Sfc32(1), { below: choose });
    Object.assign(this.findings, {
      isReady: !isJoining || isStandalone,
      isFirst: isStandalone,
      hasSilentSeed: isJoining && !isStandalone,
    });
    this.known = new KnownPeers({
      peers: this.peers,
      view: {
        get members() {
          return members();
        },
      },
      remembered: () =>
        this.remembered.map((name) => {
          return { name, address: this.addressOf(name), isSeed: name.startsWith("seed") };
        }),
      findings: () => this.findings,
    });
    this.machine = new ReliableBroadcast(this.inner, {
      origin,
      peers: this.peers,
      overlay: hasDatagrams ? undefined : "hyparview",
      view: {
        get size() {
          return members().length;
        },
        sample: (count) => members().slice(0, count),
      },
      known: this.known,
      isStandalone,
      repair: this.repair,
      frameBytes,
      wallMs: 10 * START,
      now: 0 as Instant,
    });
    this.handle({ type: "start", channels: NO_CHANNELS });
    for (const name of linked) this.linkUp(name);
    if (isJoining) return;
    this.seedAnswers(START);
  }

  /** The peer "a#2" is another process at the address of the peer "a". */
  addressOf(name: string): Address {
    const [host = ""] = name.split("#");
    if (!this.#hosts.includes(host)) this.#hosts.push(host);
    return `10.0.0.${this.#hosts.indexOf(host) + 2}:7946` as Address;
  }

  idOf(name: string): PeerId {
    const peer = this.peers.intern(name, this.addressOf(name));
    this.peers.setChannels(peer, channelBit(READS_SUMMARIES));
    return peer;
  }

  handle(input: TenantInput<Message, ReliableCommand>): Outputs {
    this.machine.handle(input, this.now as Instant, this.#rng, this.#effects);
    return new Outputs(this.#effects.take().map((effect) => this.#outputOf(effect)));
  }

  runUntil(end: number): Outputs {
    const outputs: Output[] = [];
    while (this.machine.deadline <= end) {
      this.now = Math.max(this.now, this.machine.deadline);
      outputs.push(...this.handle({ type: "timeout" }).all);
      if (this.machine.deadline <= this.now)
        throw new Error("a timer is still due after its timeout");
    }
    this.now = end;
    return new Outputs(outputs);
  }

  // What the application does.

  command(command: ReliableCommand): Outputs {
    return this.handle({ type: "command", command });
  }

  publish(bytes = 1): Outputs {
    return this.command({ type: "publish", topic: "t", payload: new Uint8Array(bytes) });
  }

  confirm(): Outputs {
    return this.command({ type: "confirm", isFlush: false });
  }

  flush(): Outputs {
    return this.command({ type: "confirm", isFlush: true });
  }

  close(): Outputs {
    return this.command({ type: "close" });
  }

  // What the network and the peers do.

  seedAnswers(time: number, askedAt: number = this.now, isReady = true): Outputs {
    return this.command({ type: "seedAnswered", time, askedAt: askedAt as Instant, isReady });
  }

  linkUp(name: string): Outputs {
    return this.handle({ type: "linkUp", peer: this.idOf(name) });
  }

  linkFree(name: string): Outputs {
    return this.handle({ type: "linkFree", peer: this.idOf(name) });
  }

  linkDown(name: string, reason: StreamFailure | "closed" = "reset"): Outputs {
    return this.handle({ type: "linkDown", peer: this.idOf(name), reason });
  }

  neighbourUp(name: string, overlay = "hyparview"): Outputs {
    const signal = { type: "neighbourUp", peer: this.idOf(name), overlay } as const;
    return this.handle({ type: "signal", signal });
  }

  receive(message: ReliableMessage, from = "a", carrier: Carrier = "link"): Outputs {
    return this.#arrive(this.#recoded(message), from, carrier);
  }

  /** A message arrives through the inner protocol. */
  gossip(
    origin: string,
    number = 1,
    stamp: number = START,
    more: Partial<FetchedMessage> = {},
  ): Outputs {
    const message = {
      ...messageOf(origin, number, stamp),
      type: "gossip",
      ageMs: undefined,
      ...more,
    };
    return this.#arrive(message, "a", "link");
  }

  fetched(messages: FetchedMessage[], ticket = 0, isLast = true, from = "a"): Outputs {
    return this.receive({ type: "fetched", ticket, isLast, messages }, from);
  }

  offer(rows: PublisherRow[], more: Partial<OfferMessage> = {}, from = "a"): Outputs {
    const offer = { ticket: 7, fetches: false, closing: "", unconfirmedSince: 0, rows, ...more };
    return this.receive({ type: "offer", ...offer }, from);
  }

  fetch(wanted: Fetch["wanted"], more: Partial<Fetch> = {}, from = "a"): Outputs {
    const fetch = { ticket: 7, isUrgent: false, isBusy: false, wanted, ...more };
    return this.receive({ type: "fetch", ...fetch }, from);
  }

  /** The receiver of an offer answers, by default with a confirmation. Timers that are due then run. */
  answer({ ticket, to }: Sent<"offer">, more: Partial<Receipt> = {}): Outputs {
    const { all } = this.receive(
      { type: "receipt", ticket, isConfirmed: true, hasAll: true, ...more },
      to,
    );
    return new Outputs([...all, ...this.runUntil(this.now).all]);
  }

  // What a peer can find out about the node.

  /** The summary that a new neighbour gets. */
  summary(): SummaryMessage {
    return this.neighbourUp("observer").only("summary");
  }

  /** What the node has settled of each publisher up to a stamp. */
  rows(cutoff: number = GREATEST_STAMP): readonly PublisherRow[] {
    const ranges = [{ from: 0, to: Number.MAX_SAFE_INTEGER, count: 0, hash: 0 }];
    const question = { type: "compare", ticket: 2, horizon: 0, cutoff, ranges } as const;
    return this.receive(question, "observer").only("differences").rows;
  }

  /** The messages of these publishers that the node can still send, such as "p1 p2 q1". */
  kept(...origins: string[]): string {
    const wanted = origins.map((origin) => rowOf(origin, [1, 1000]));
    return namesOf(this.fetch(wanted, {}, "observer").only("fetched").messages);
  }

  #arrive(message: Message, name: string, carrier: Carrier): Outputs {
    const [peer, from] = [this.idOf(name), this.addressOf(name)];
    return this.handle({ type: "message", message, peer, from, carrier });
  }

  #outputOf(effect: TenantEffect): Output {
    if (effect.type === "dial") throw new Error("reliable broadcast opens no exchanges");
    return {
      ...effect,
      ...("message" in effect && { message: this.#recoded(effect.message) }),
      at: this.now,
      to: "peer" in effect ? this.peers.nameOf(effect.peer) : "",
    };
  }

  #recoded(message: Message): Message {
    const type = this.machine.wire.messages.find((one) => one.type === message.type)!;
    const bytes = encode(type, message);
    return type.decode(bytes, type.prefix.length, bytes.length);
  }
}

/** A node at 60 s, which has forgotten some messages of the publisher "old", and remembers "recent". */
export function agedNode(forgotten: number[] = [1], setup: Setup = {}): ScriptedNode {
  const node = new ScriptedNode({ maxOrigins: 1, ...setup });
  for (const number of forgotten) node.gossip("old", number, HORIZON);
  node.gossip("recent", 1, HORIZON + 10);
  node.runUntil(60_000);
  return node;
}

export function messageOf(
  origin: string,
  number = 1,
  stamp: number = START,
  ageMs = 0,
): FetchedMessage {
  return {
    origin,
    epoch: 1,
    number,
    topic: "t",
    payload: Uint8Array.of(number),
    hops: 1,
    ageMs,
    stamp,
  };
}

export function rowOf(
  origin: string,
  numbers: Ranges = [1, 1],
  stamp: number = START,
  ...marks: EvictionMark[]
): PublisherRow {
  return { origin, epoch: 1, numbers, stamp, marks };
}

/** By default, the summary of a peer with one publisher that the node does not know. */
export function summaryOf(more: Partial<SummaryMessage> = {}): SummaryMessage {
  return {
    type: "summary",
    time: START,
    cutoff: START,
    horizon: 0,
    recent: { count: 1, hash: 1 },
    old: { count: 0, hash: 0 },
    startStamp: START,
    lostUntil: 0,
    isFinal: false,
    ...more,
  };
}

export function namesOf(messages: readonly { origin: string; number: number }[]): string {
  return messages.map(({ origin, number }) => `${origin}${number}`).join(" ");
}

/** The numbers from 1 to `count`. */
export function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, i) => i + 1);
}
