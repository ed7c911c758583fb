/** One `Membership` named "self", with watches. The test plays the members and their kernels. */
import { StreamReader } from "../../../../core/codec/index.ts";
import { Scripted } from "../../../../core/composition/test/scripted.ts";
import type { Effect } from "../../../../core/composition/test/outputs.ts";
import { channelBit, encode, RELEASE } from "../../../../core/kernel/index.ts";
import type {
  Address,
  ExchangeId,
  Incarnation,
  ProbeSeq,
  StreamFailure,
} from "../../../../core/kernel/index.ts";
import { ADDRESSED } from "../../addressee.ts";
import type { MembershipOptions } from "../../config.ts";
import type { MemberEvent } from "../../events.ts";
import { ownMeta } from "../../members/local-member.ts";
import { aliveClaimAt } from "../../members/member.ts";
import { Membership } from "../../membership.ts";
import type { MembershipInit } from "../../membership.ts";
import { CAPABILITY_TAG, encodeTags } from "../../tags.ts";
import { FINDINGS, readWatchMessages, WATCH_ANSWER, WATCH_REQUEST, WATCH_STATUS } from "../wire.ts";
import type { WatchRequest } from "../wire.ts";

/** What a member's host does with pings and dials. A `proxied` member answers only datagrams. */
export type Host = "running" | "paused" | "crashed" | "proxied" | "silent";

const METAS = {
  current: ownMeta(new Map(), channelBit(ADDRESSED)),
  restarted: ownMeta(new Map(), channelBit(ADDRESSED), undefined, undefined, undefined, "12345_"),
  previous: encodeTags(new Map([[CAPABILITY_TAG, ADDRESSED]])),
  tcpOnly: encodeTags(new Map([[CAPABILITY_TAG, `${ADDRESSED}z${RELEASE}`]])),
  serf: new Uint8Array(0),
};

export const FIRST = 100 as Incarnation;

export class ScriptedMembership extends Scripted<Membership, MemberEvent> {
  readonly hosts = new Map<string, Host>();
  /** The stream of this node's open watch on each member. */
  readonly watches = new Map<string, ExchangeId>();
  /** The answer of each member to a watch request; `undefined` is no answer. */
  status: keyof typeof WATCH_STATUS | undefined = "held";
  /** The time that a ping takes. */
  rttMs = 0;
  protected override carrier = "datagram" as const;
  protected override recodes = true;
  protected override maxWakeUpsAtOnce = 3;
  readonly #names = new Map<Address, string>();
  readonly #dialed = new Map<ExchangeId, string>();
  readonly #acks: { at: number; name: string; seq: ProbeSeq }[] = [];
  #accepted = 0;

  constructor(config: MembershipOptions = {}, more: Partial<MembershipInit> = {}) {
    super();
    const self = { name: "self", address: this.addressOf("self"), firstIncarnation: FIRST };
    const init = { ...self, peers: this.peers, now: this.now, knowsCrashes: true, ...more };
    this.machine = new Membership({ ...init, config: { pushPullIntervalMs: 864e5, ...config } });
    this.start();
  }

  /** Announces members, each named by one letter or by an array entry. */
  join(names: Iterable<string>, kind: keyof typeof METAS = "current", incarnation = 1): this {
    return this.step(() => {
      for (const name of names) {
        this.#names.set(this.addressOf(name), name);
        // The claim replaces the channels that the rig gives to a new peer.
        this.peer(name);
        const claim = aliveClaimAt(name, this.addressOf(name), incarnation as Incarnation);
        this.receive(undefined, { ...claim, meta: METAS[kind] });
      }
    });
  }

  override runUntil(end: number): this {
    return this.step(() => {
      for (let due; (due = Math.min(this.machine.deadline, this.#acks[0]?.at ?? end)) < end;) {
        super.runUntil(Math.max(due, this.now));
        while ((this.#acks[0]?.at ?? Infinity) <= this.now) {
          const { name, seq } = this.#acks.shift()!;
          this.receive(name, { type: "ack", seq, payload: undefined });
        }
      }
      super.runUntil(end);
    });
  }

  /** Ends the watch on a member, whose host then behaves as given. */
  end(name: string, how: "fin" | "truncated" | StreamFailure, host: Host = "crashed"): this {
    const exchange = this.watches.get(name)!;
    this.hosts.set(name, host);
    if (how === "fin") return this.input({ type: "ended", exchange });
    if (how !== "truncated") return this.input({ type: "failed", exchange, reason: how });
    return this.input({ type: "failed", exchange, reason: "malformed", isTruncated: true });
  }

  /** The member sends an answer on the watch. */
  answer(name: string, status: keyof typeof WATCH_STATUS, process = ""): this {
    const fields = { status: WATCH_STATUS[status], process, incarnation: 1 };
    const bytes = encode(WATCH_ANSWER, { type: "watchAnswer", ...fields });
    return this.input({ type: "chunk", exchange: this.watches.get(name)!, bytes });
  }

  /** A member opens a watch on this node, or renews the watch on `exchange`. */
  watchedBy(
    watcher: string,
    more: Partial<WatchRequest> & { from?: Address; exchange?: ExchangeId } = {},
  ): ExchangeId {
    const source = this.addressOf(watcher);
    const { from = source, exchange = -++this.#accepted as ExchangeId } = more;
    const request = { node: "self", watcher, source, process: "", incarnation: 1, ...more };
    const bytes = encode(WATCH_REQUEST, { ...request, type: "watchRequest" });
    this.step(() => {
      if (more.exchange === undefined) this.input({ type: "accepted", exchange, from });
      this.input({ type: "chunk", exchange, bytes });
    });
    return exchange;
  }

  testify(
    witness: string,
    node: string,
    finding: (typeof FINDINGS)[number],
    incarnation = 1,
  ): this {
    const facts = { node, incarnation: incarnation as Incarnation };
    return this.receive(witness, {
      type: "testimony",
      ...facts,
      finding: FINDINGS.indexOf(finding),
    });
  }

  verdict(node: string, witnesses: string[], incarnation = 1, rttMs = 0, process = ""): this {
    const verdict = { node, incarnation: incarnation as Incarnation, witnesses, rttMs };
    return this.receive(witnesses[0] || "a", { type: "verdict", process, ...verdict });
  }

  /** The receivers of one type of message since the log was last cleared, without repetitions. */
  receivers(type: string): string[] {
    const sent = this.log.effectsOf("send").filter(({ message }) => message.type === type);
    return [...new Set(sent.map(({ to }) => to))].toSorted();
  }

  /** The member events since the log was last cleared, such as `fail a crashed`. */
  get changes(): string[] {
    return this.log.events.map(
      ({ type, member, reason }) => `${type} ${member.name} ${reason.type}`,
    );
  }

  protected override record(effect: Effect<never>): void {
    super.record(effect);
    const { type } = effect;
    if (type === "dial") this.#onDial(effect.exchange, this.#names.get(effect.to)!);
    else if (type === "write") this.#onWrite(effect.exchange, effect.bytes);
    else if (type === "abort") {
      for (const [name, id] of this.watches) if (id === effect.exchange) this.watches.delete(name);
    } else if (type === "send" || type === "sendTo") {
      const name = type === "send" ? this.nameOf(effect.peer) : this.#names.get(effect.address)!;
      const message = effect.message as { type: string; seq: ProbeSeq };
      const isAnswered = ["running", "proxied"].includes(this.hosts.get(name) ?? "running");
      if (message.type !== "ping" || !isAnswered) return;
      this.#acks.push({ at: this.now + this.rttMs, name, seq: message.seq });
    }
  }

  #onDial(exchange: ExchangeId, name: string): void {
    const host = this.hosts.get(name) ?? "running";
    this.#dialed.set(exchange, name);
    if (host === "crashed" || host === "proxied") {
      this.react(() => this.input({ type: "failed", exchange, reason: "refused" }));
    } else if (host !== "silent") this.react(() => this.input({ type: "opened", exchange }));
  }

  #onWrite(exchange: ExchangeId, bytes: Uint8Array): void {
    if (bytes[0] !== WATCH_REQUEST.prefix[0]) return;
    const stream = new StreamReader(bytes.length);
    if (exchange < 0) {
      const [answer] = readWatchMessages(WATCH_ANSWER, stream, bytes);
      const status = Object.keys(WATCH_STATUS)[answer!.status];
      return this.note(`answer ${status} ${answer!.process}`.trim());
    }
    const name = this.#dialed.get(exchange)!;
    const [request] = readWatchMessages(WATCH_REQUEST, stream, bytes);
    this.note(`request ${name} ${request!.process}`.trim());
    if ((this.hosts.get(name) ?? "running") !== "running") return;
    this.watches.set(name, exchange);
    const { status } = this;
    if (status !== undefined) this.react(() => this.answer(name, status));
  }
}

/** A node whose watches have been open and silent for two seconds. Its log is empty. */
export function watching(names: Iterable<string>, config?: MembershipOptions): ScriptedMembership {
  return new ScriptedMembership(config).join(names).run(2000).clear();
}
