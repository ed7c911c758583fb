/**
 * Checks that a node sends no more than its configuration allows.
 *
 *     budget  ──+ own rate × time ──▶ ┌────────┐
 *             ──+ answers to a packet▶│ tokens │── one each ──▶ datagrams, none larger than its limit
 *             ──+ work of a command ─▶└────────┘
 *
 * The own rate is for what a node begins by itself: gossip, probes and their relays, and attempts
 * to reach lost members. Each suspect has a budget of its own for last calls, and so have streams.
 * A node that lists a suspect may also send the pings of a sweep. Without UDP, each can need a dial.
 * A node can save two seconds of its rate, or one round of everything if its rounds are rarer than
 * that.
 * @module
 */
import { resolveCompositionConfig } from "../../../hearsay/src/core/composition/index.ts";
import type { NodeInput, Packet } from "../../../hearsay/src/core/composition/index.ts";
import type { Address } from "../../../hearsay/src/core/kernel/index.ts";
import { resolveMembershipConfig } from "../../../hearsay/src/gossip/swim/index.ts";
import type { MembershipConfig } from "../../../hearsay/src/gossip/swim/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { WorldSend } from "../world/world-options.ts";
import type { Checker } from "./checker.ts";

const { packetBytes: MAX_PACKET_BYTES } = resolveCompositionConfig();
const MS_PER_SECOND = 1000;
/** Clocks can be fast by up to `MAX_DRIFT`. */
const FASTEST = 1.5;
/** Ms of its rate that a node can save. Two probe intervals of `lan`. */
const MAX_SAVED_MS = 2000;
/**
 * Datagrams that one datagram can cause: an ack and answers to accusations, or a forwarded ping and
 * a nack.
 */
const ANSWERS = 3;
/** Pings that carry a suspicion to one suspect ("last calls"), in a probe interval. Our bound. */
const LAST_CALLS = 10;
/** A sweep pings each member in five passes, and asks a relay in two of them. */
const SWEEP = { passes: 5, pingsPerMember: 7 } as const;
/** Addresses of one join in a scenario: as many as the application of a `Cluster` stores. */
const MAX_ADDRESSES = 8;

export class Traffic implements Checker {
  readonly name = "traffic";
  looks = 0;
  #cluster: Cluster | undefined;
  #rates: Rates | undefined;
  readonly #accounts = new Map<string, TokenBuckets>();

  began(cluster: Cluster): void {
    this.#cluster = cluster;
    this.#rates = ratesOf(resolveMembershipConfig(cluster.options));
  }

  started(node: string): void {
    const { now } = (this.#cluster as Cluster).world;
    const rates = this.#rates as Rates;
    this.#accounts.set(node, new TokenBuckets(rates, now));
  }

  sent({ node, to, packet }: WorldSend): string | undefined {
    const account = this.#accounts.get(node);
    if (account === undefined) return undefined;
    this.looks++;
    const { now } = (this.#cluster as Cluster).world;
    account.refill(now);
    if (packet === undefined) {
      if (!this.#paysForSweep(node, account, now)) account.streams--;
      return undefined;
    }
    if (isCall(packet)) account.call(to, now);
    else if (!isPing(packet) || !this.#paysForSweep(node, account, now)) account.datagrams--;
    if (packet.size <= MAX_PACKET_BYTES) return undefined;
    return `sends a packet of ${packet.size} bytes, more than ${MAX_PACKET_BYTES}`;
  }

  step(node: string, input: NodeInput["type"]): string | undefined {
    const account = this.#accounts.get(node);
    if (account === undefined) return undefined;
    // The tokens of a step are added at its end. Until then, what the step sends is on credit.
    if (input === "datagram" || input === "packet") account.datagrams += ANSWERS;
    else if (input === "command") account.take();
    const { datagrams, streams, calls } = account;
    const { datagramsPerMs, streamsPerMs, callsPerMs } = this.#rates as Rates;
    if (calls < 0) return tooMuch("repeated suspicions to one suspect", calls, callsPerMs);
    if (datagrams < 0) return tooMuch("datagrams", datagrams, datagramsPerMs);
    return streams < 0 ? tooMuch("streams", streams, streamsPerMs) : undefined;
  }

  /** Takes a ping from the budget of sweeps, which can hold a sweep and its repeated passes. */
  #paysForSweep(node: string, { sweep }: TokenBuckets, now: number): boolean {
    const members = now < sweep.nextAt ? [] : (this.#cluster as Cluster).members(node);
    if (members.some(({ state }) => state === "suspect")) {
      const pings = SWEEP.pingsPerMember * members.length;
      sweep.left = Math.min(sweep.left + pings, 2 * pings);
      sweep.nextAt = now + (this.#rates as Rates).sweepMs;
    }
    if (sweep.left === 0) return false;
    sweep.left--;
    return true;
  }
}

interface Rates {
  readonly datagramsPerMs: number;
  /** How many of these tokens a node can save. */
  readonly maxDatagrams: number;
  readonly streamsPerMs: number;
  readonly callsPerMs: number;
  /** The shortest duration of a sweep. */
  readonly sweepMs: number;
  /** Each address of a join is tried several times. */
  readonly streamsOfCommand: number;
}

/** What one run of a node may still send. */
class TokenBuckets {
  readonly #rates: Rates;
  datagrams: number;
  streams: number;
  /** The suspect that got the latest call. */
  calls = 0;
  readonly sweep = { left: 0, nextAt: -Infinity };
  readonly #calls = new Map<Address, { left: number; at: number }>();
  #at: number;

  constructor(rates: Rates, now: number) {
    this.#rates = rates;
    this.#at = now;
    this.datagrams = rates.maxDatagrams;
    this.streams = rates.streamsOfCommand + rates.streamsPerMs * MAX_SAVED_MS;
  }

  refill(now: number): void {
    const { datagramsPerMs, maxDatagrams, streamsPerMs, streamsOfCommand } = this.#rates;
    const ms = now - this.#at;
    this.#at = now;
    this.datagrams = Math.min(this.datagrams + ms * datagramsPerMs, maxDatagrams);
    const most = streamsOfCommand + MAX_SAVED_MS * streamsPerMs;
    this.streams = Math.min(this.streams + ms * streamsPerMs, most);
  }

  call(to: Address, now: number): void {
    const { callsPerMs } = this.#rates;
    const most = 2 * LAST_CALLS;
    const called = this.#calls.get(to) ?? { left: most, at: now };
    called.left = Math.min(most, called.left + callsPerMs * (now - called.at)) - 1;
    called.at = now;
    this.#calls.set(to, called);
    this.calls = called.left;
  }

  take(): void {
    this.streams += this.#rates.streamsOfCommand;
    this.datagrams += MAX_ADDRESSES;
  }
}

function ratesOf(config: MembershipConfig): Rates {
  const { gossipNodes, gossipIntervalMs, probeIntervalMs, indirectChecks } = config;
  const { reconnectNodes, reconnectIntervalMs, pushPullIntervalMs, joinTries } = config;
  const gossip = gossipNodes / gossipIntervalMs;
  const probes = (1 + indirectChecks) / probeIntervalMs;
  const lost = reconnectNodes / reconnectIntervalMs;
  const exchanges = 1 / pushPullIntervalMs;
  const datagramsPerMs = FASTEST * (gossip + probes + lost);
  const round = gossipNodes + 1 + indirectChecks + reconnectNodes;
  return {
    datagramsPerMs,
    maxDatagrams: Math.max(MAX_SAVED_MS * datagramsPerMs, round),
    streamsPerMs: FASTEST * (exchanges + lost + 1 / probeIntervalMs),
    callsPerMs: (FASTEST * LAST_CALLS) / probeIntervalMs,
    sweepMs: (SWEEP.passes * probeIntervalMs) / FASTEST,
    streamsOfCommand: MAX_ADDRESSES * joinTries,
  };
}

/** A ping that carries the suspicion to the suspect. */
function isCall({ parts: [first, second] }: Packet): boolean {
  return first?.wire.type === "suspect" && second?.wire.type === "ping";
}

function isPing({ parts }: Packet): boolean {
  return parts[0]?.wire.type === "ping" || parts[0]?.wire.type === "indirectPing";
}

function tooMuch(what: string, left: number, perMs: number): string {
  const rate = (perMs * MS_PER_SECOND).toFixed(1);
  return `has sent ${Math.ceil(-left)} ${what} too many: the limit is ${rate} per second, plus replies`;
}
