/**
 * One `ReliableBroadcast`, for whose peers the test speaks.
 *
 * The node's origin is "self". It starts at the time 0 with the stamp `START`, and has a round of
 * repair at each multiple of two seconds. Messages of repair pass through their codec both ways.
 */
import type { Effect, Sent } from "../../../core/composition/test/outputs.ts";
import { entryOf, Scripted } from "../../../core/composition/test/scripted.ts";
import { Sfc32 } from "../../../core/kernel/index.ts";
import type { Address, Instant, NodeEvent } from "../../../core/kernel/index.ts";
import type { Delivered, Stamped } from "../../broadcast/publication.ts";
import { GREATEST_STAMP } from "../../broadcast/publication.ts";
import { KnownPeers } from "../../peer-finder/index.ts";
import { FixedFindings } from "../../peer-finder/test/fixed-findings.ts";
import { resolveRepairConfig } from "../../repair/config.ts";
import type { RepairConfig } from "../../repair/config.ts";
import type { EvictionMark } from "../eviction-marks.ts";
import type { MessagesMissed } from "../losses.ts";
import type { Ranges } from "../number-ranges.ts";
import { ReliableBroadcast } from "../reliable-broadcast.ts";
import type {
  Fetch,
  FetchedMessage,
  OfferMessage,
  PublisherRow,
  Receipt,
  ReliableMessage,
  SummaryMessage,
} from "../wire.ts";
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

export class ScriptedNode extends Scripted<ReliableBroadcast, NodeEvent, string, ReliableMessage> {
  readonly inner: SilentBroadcaster = new SilentBroadcaster();
  readonly findings: FixedFindings = new FixedFindings();
  readonly known: KnownPeers;
  readonly repair: RepairConfig;
  /** The peers whose links are in the middle of a message. */
  receiving: string[] = [];
  view: string[];
  remembered: string[];
  protected override recodes = true;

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
    super();
    this.provide({
      isReceiving: (peer) =>
        this.receiving.some((name) => peer === undefined || name === this.nameOf(peer)),
    });
    const parts = { peers: this.peers, view: this.viewOf(() => this.view) };
    this.view = view;
    this.remembered = remembered;
    this.repair = resolveRepairConfig(repair);
    this.rng = Object.assign(new Sfc32(1), { below: choose });
    Object.assign(this.findings, {
      isReady: !isJoining || isStandalone,
      isFirst: isStandalone,
      hasSilentSeed: isJoining && !isStandalone,
    });
    this.known = new KnownPeers({
      ...parts,
      remembered: () =>
        this.remembered.map((name) => {
          return { name, address: this.addressOf(name), isSeed: name.startsWith("seed") };
        }),
      findings: () => this.findings,
    });
    this.machine = new ReliableBroadcast(this.inner, {
      origin,
      ...parts,
      overlay: hasDatagrams ? undefined : "hyparview",
      known: this.known,
      isStandalone,
      repair: this.repair,
      frameBytes,
      wallMs: 10 * START,
      now: 0 as Instant,
    });
    this.start();
    for (const name of linked) this.linkUp(name);
    if (isJoining) return;
    this.seedAnswers(START);
  }

  get eventTypes(): string[] {
    return this.events.map(({ type }) => type);
  }

  get delivered(): (Delivered & Stamped)[] {
    return this.eventsOf("delivered") as never;
  }

  /** The messages that the inner protocol was given to spread. */
  get spread(): NodeEvent[] {
    return this.eventsOf("spread");
  }

  /** The reported losses, such as "2 of p" or "some of anyone". */
  get missed(): string[] {
    const events = this.eventsOf("messagesMissed") as MessagesMissed[];
    return events.map(({ origin, count }) => `${count ?? "some"} of ${origin || "anyone"}`);
  }

  /** The peer "a#2" is another process at the address of the peer "a". */
  override addressOf(name: string): Address {
    return entryOf(name.split("#")[0]!).address;
  }

  // What the application does.

  publish(bytes = 1): this {
    return this.command({ type: "publish", topic: "t", payload: new Uint8Array(bytes) });
  }

  confirm(): this {
    return this.command({ type: "confirm", isFlush: false });
  }

  flush(): this {
    return this.command({ type: "confirm", isFlush: true });
  }

  close(): this {
    return this.command({ type: "close" });
  }

  // What the network and the peers do.

  seedAnswers(time: number, askedAt: number = this.now, isReady = true): this {
    return this.command({ type: "seedAnswered", time, askedAt: askedAt as Instant, isReady });
  }

  neighbourUp(name: string, overlay = "hyparview"): this {
    return this.signal("neighbourUp", name, { overlay });
  }

  /** Most tests have only the peer "a". */
  hear(message: ReliableMessage, from = "a", carrier?: "datagram"): this {
    return this.receive(from, message, carrier);
  }

  /** A message arrives through the inner protocol. */
  gossip(
    origin: string,
    number = 1,
    stamp: number = START,
    more: Partial<FetchedMessage> = {},
  ): this {
    const message = {
      ...messageOf(origin, number, stamp),
      type: "gossip",
      ageMs: undefined,
      ...more,
    };
    const sender = { peer: this.peer("a"), from: this.addressOf("a") };
    return this.input({ type: "message", message: message as never, ...sender, carrier: "link" });
  }

  fetched(messages: FetchedMessage[], ticket = 0, isLast = true, from = "a"): this {
    return this.hear({ type: "fetched", ticket, isLast, messages }, from);
  }

  offer(rows: PublisherRow[], more: Partial<OfferMessage> = {}, from = "a"): this {
    const offer = { ticket: 7, fetches: false, closing: "", unconfirmedSince: 0, rows, ...more };
    return this.hear({ type: "offer", ...offer }, from);
  }

  fetch(wanted: Fetch["wanted"], more: Partial<Fetch> = {}, from = "a"): this {
    const fetch = { ticket: 7, isUrgent: false, isBusy: false, wanted, ...more };
    return this.hear({ type: "fetch", ...fetch }, from);
  }

  /** The receiver of an offer answers, by default with a confirmation. Timers that are due then run. */
  answer({ ticket, to }: Sent<ReliableMessage, "offer">, more: Partial<Receipt> = {}): this {
    const receipt = { type: "receipt", ticket, isConfirmed: true, hasAll: true, ...more } as const;
    return this.step(() => this.receive(to, receipt).run(0));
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
    return this.hear(question, "observer").only("differences").rows;
  }

  /** The messages of these publishers that the node can still send, such as "p1 p2 q1". */
  kept(...origins: string[]): string {
    const wanted = origins.map((origin) => rowOf(origin, [1, 1000]));
    return namesOf(this.fetch(wanted, {}, "observer").only("fetched").messages);
  }

  protected override record(effect: Effect<ReliableMessage>): void {
    if (effect.type === "dial") throw new Error("reliable broadcast opens no exchanges");
    super.record(effect);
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
