/**
 * Checks, with token buckets, that a node sends no more than its configuration allows.
 *
 *     + base rate × time ─────▶ ┌────────┐
 *     + replies to a packet ──▶ │ tokens │── one token each ──▶ datagrams, within the size limit
 *     + work of a command ────▶ └────────┘
 *
 * The base rate covers the traffic that a node initiates: gossip, direct and indirect probes, and
 * attempts to reach lost members. Streams have a separate budget, and so do the last calls to each
 * suspect. A node that lists a suspect may also send the pings of a sweep, each of which may need a
 * new stream if UDP is blocked. A node can accumulate two seconds' worth of tokens, or enough for
 * one round of all its activities if that is more.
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
/** A clock can run fast by up to `MAX_DRIFT`. */
const FASTEST = 1.5;
/** A node can accumulate tokens for this long, which is two probe intervals of the `lan` preset. */
const MAX_SAVED_MS = 2000;
/**
 * The number of datagrams that one received datagram can cause: an ack and refutations, or a
 * forwarded ping and a nack.
 */
const ANSWERS = 3;
/**
 * The number of last calls that one suspect may receive from a node per probe interval. A last call
 * is a ping that carries the suspicion. The checker sets this bound.
 */
const LAST_CALLS = 10;
/** A sweep pings each member in five passes, and also uses a relay in two of those passes. */
const SWEEP = { passes: 5, pingsPerMember: 7 } as const;
/**
 * The maximum number of addresses in one join of a scenario, which is the number that the
 * application of a `Cluster` stores.
 */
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
    if (packet.parts[0]?.wire.type === "ack") account.hasAcked = true;
    if (packet.size <= MAX_PACKET_BYTES) return undefined;
    return `sends a packet of ${packet.size} bytes, more than ${MAX_PACKET_BYTES}`;
  }

  step(node: string, input: NodeInput["type"]): string | undefined {
    const account = this.#accounts.get(node);
    if (account === undefined) return undefined;
    // The tokens that a step earns are added at its end, so the balance may be negative during the
    // step.
    if (input === "datagram" || input === "packet") account.datagrams += ANSWERS;
    else if (input === "command") account.take();
    // A ping can also arrive on a link. Most chunks carry other data, so only the ack is refunded.
    else if (input === "chunk" && account.hasAcked) account.datagrams++;
    account.hasAcked = false;
    const { datagrams, streams, calls } = account;
    const { datagramsPerMs, streamsPerMs, callsPerMs } = this.#rates as Rates;
    if (calls < 0) return tooMuch("repeated suspicions to one suspect", calls, callsPerMs);
    if (datagrams < 0) return tooMuch("datagrams", datagrams, datagramsPerMs);
    return streams < 0 ? tooMuch("streams", streams, streamsPerMs) : undefined;
  }

  /**
   * Tries to charge a ping to the budget for sweeps, which can hold one sweep and its repeated
   * passes.
   */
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
  /** The maximum number of datagram tokens that a node can accumulate. */
  readonly maxDatagrams: number;
  readonly streamsPerMs: number;
  readonly callsPerMs: number;
  /** The shortest duration of a sweep. */
  readonly sweepMs: number;
  /** The number of streams that one command may open. A join tries each address several times. */
  readonly streamsOfCommand: number;
}

/** The remaining budgets of one process of a node. */
class TokenBuckets {
  readonly #rates: Rates;
  datagrams: number;
  streams: number;
  /** The remaining budget for last calls to the most recently called suspect. */
  calls = 0;
  /** Whether the node has sent an ack during the current step. */
  hasAcked = false;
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
    const max = streamsOfCommand + MAX_SAVED_MS * streamsPerMs;
    this.streams = Math.min(this.streams + ms * streamsPerMs, max);
  }

  call(to: Address, now: number): void {
    const { callsPerMs } = this.#rates;
    const max = 2 * LAST_CALLS;
    const called = this.#calls.get(to) ?? { left: max, at: now };
    called.left = Math.min(max, called.left + callsPerMs * (now - called.at)) - 1;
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

/** Whether the packet is a last call, that is, a ping that carries the suspicion to the suspect. */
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
