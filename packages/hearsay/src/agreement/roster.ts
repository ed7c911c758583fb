/**
 * What a node knows of the cluster, for all of its rings: the living members, those that have gone, and each ring's coordinator.
 *
 * None of this takes a voter out of a quorum, except the word of an operator.
 * @module
 */
import { NO_PEER } from "../kernel/index.ts";
import type { Instant, NodeSignal, PeerId, Peers } from "../kernel/index.ts";
import { NonVotersOf9fb040c } from "./members-of-9fb040c.ts";
import { AGREEMENT_LETTER } from "./wire.ts";

/** The last announcement of a ring, which this node need not have open. */
export interface RingHint {
  readonly coordinator: string;
  readonly rule: string;
  /** While one of these is missing, the ring may go on where this node cannot see it. */
  readonly witnesses: readonly string[];
}

interface Departure {
  readonly how: "failed" | "left" | "dismissed";
  readonly at: Instant;
}

export interface SavedRoster {
  readonly living: ReadonlyMap<string, PeerId>;
  readonly heard: ReadonlyMap<string, PeerId>;
  readonly departed: ReadonlyMap<string, Departure>;
  readonly doomed: ReadonlyMap<string, Instant>;
  readonly hints: ReadonlyMap<string, RingHint>;
  readonly refusing: readonly string[];
  readonly of9fb040c: readonly string[];
  readonly startedAt: Instant;
  readonly grownAt: Instant;
}

/** Members that have gone, and rings of others, that agreement remembers. Beyond it, the oldest is forgotten. */
const MAX_REMEMBERED = 4096;
/** A dismissed member that still lives after this time has refuted it. */
const DOOMED_MS = 30_000;

export class ClusterRoster {
  readonly of9fb040c: NonVotersOf9fb040c = new NonVotersOf9fb040c((name) => this.isLiving(name));
  startedAt: Instant = 0 as Instant;
  /** When a member last came. */
  grownAt: Instant = -Infinity as Instant;
  readonly #peers: Peers;
  readonly #living = new Map<string, PeerId>();
  /** Senders of messages, which gossip may not have named yet. */
  readonly #heard = new Map<string, PeerId>();
  readonly #departed = new Map<string, Departure>();
  /** Members that were dismissed while they still counted as living, and when. */
  readonly #doomed = new Map<string, Instant>();
  readonly #hints = new Map<string, RingHint>();
  /** Living members whose address refuses connections. */
  readonly #refusing = new Set<string>();

  constructor(peers: Peers) {
    this.#peers = peers;
  }

  /** All other members that live by the failure detector. */
  get living(): string[] {
    return [...this.#living.keys()];
  }

  /** Those of them that may read messages of agreement. */
  get listeners(): string[] {
    return this.living.filter((name) => this.listens(name));
  }

  listens(name: string): boolean {
    const peer = this.#living.get(name);
    return peer !== undefined && this.#peers.understands(peer, AGREEMENT_LETTER);
  }

  peerOf(name: string): PeerId {
    const peer = this.#living.get(name) ?? this.#heard.get(name) ?? NO_PEER;
    return peer !== NO_PEER && this.#peers.has(peer) ? peer : NO_PEER;
  }

  /** For a peer whose row is freed already. */
  nameOf(peer: PeerId): string | undefined {
    return [...this.#living, ...this.#heard].find(([, one]) => one === peer)?.[0];
  }

  isLiving(name: string): boolean {
    return this.#living.has(name);
  }

  /** Dead or left by the failure detector. A name that it has never heard of is neither living nor departed. */
  hasDeparted(name: string): boolean {
    return this.#departed.has(name);
  }

  /** Departed, or its process has ended. */
  isGone(name: string): boolean {
    return this.#departed.has(name) || this.#refusing.has(name);
  }

  /** Whether it is known to act no more, on any side. */
  hasEnded(name: string): boolean {
    return (this.#departed.get(name)?.how ?? "failed") !== "failed";
  }

  isDismissed(name: string): boolean {
    return this.#departed.get(name)?.how === "dismissed";
  }

  /** Members that may only be cut off. */
  failedSince(since: number): string[] {
    const failed = [...this.#departed].filter(([, { how, at }]) => how === "failed" && at >= since);
    return failed.map(([name]) => name);
  }

  hintOf(ring: string): RingHint | undefined {
    return this.#hints.get(ring);
  }

  setHint(ring: string, hint: RingHint | undefined): void {
    if (hint === undefined) this.#hints.delete(ring);
    else remember(this.#hints, ring, hint);
  }

  isWitness(name: string): boolean {
    return [...this.#hints.values()].some(({ witnesses }) => witnesses.includes(name));
  }

  /** Returns whether a member has come or gone. */
  handle(signal: NodeSignal, name: string, now: Instant): boolean {
    const isOfLiving = this.#living.get(name) === signal.peer;
    if (signal.type === "channelsLearnt") return isOfLiving;
    if (signal.type === "peerUp") {
      this.#living.set(name, signal.peer);
      this.#departed.delete(name);
      this.grownAt = now;
    } else if (signal.type === "peerDown" && isOfLiving && signal.reason !== "moved") {
      const isDismissed = now - (this.#doomed.get(name) ?? -Infinity) < DOOMED_MS;
      const how = signal.reason === "left" ? "left" : "failed";
      this.#living.delete(name);
      remember(this.#departed, name, { how: isDismissed ? "dismissed" : how, at: now });
    } else return false;
    this.#doomed.delete(name);
    this.#refusing.delete(name);
    this.of9fb040c.delete(name);
    return true;
  }

  /** A message of agreement has come. */
  hear(name: string, peer: PeerId): void {
    if (!this.#living.has(name)) remember(this.#heard, name, peer);
    this.#refusing.delete(name);
    this.of9fb040c.delete(name);
  }

  refused(name: string): void {
    if (this.#living.has(name)) this.#refusing.add(name);
  }

  /** Holds until the member is back. If this node has not heard of its death yet, it holds from then on. */
  dismiss(name: string, now: Instant): void {
    if (this.#living.has(name)) remember(this.#doomed, name, now);
    else remember(this.#departed, name, { how: "dismissed", at: now });
  }

  save(): SavedRoster {
    return {
      living: new Map(this.#living),
      heard: new Map(this.#heard),
      departed: new Map(this.#departed),
      doomed: new Map(this.#doomed),
      hints: new Map(this.#hints),
      refusing: [...this.#refusing],
      of9fb040c: this.of9fb040c.names,
      startedAt: this.startedAt,
      grownAt: this.grownAt,
    };
  }

  restore(saved: SavedRoster): void {
    for (const [name, peer] of saved.living) this.#living.set(name, peer);
    for (const [name, peer] of saved.heard) this.#heard.set(name, peer);
    for (const [name, departure] of saved.departed) this.#departed.set(name, departure);
    for (const [name, at] of saved.doomed) this.#doomed.set(name, at);
    for (const [ring, hint] of saved.hints) this.#hints.set(ring, hint);
    for (const name of saved.refusing) this.#refusing.add(name);
    this.of9fb040c.add(saved.of9fb040c);
    this.startedAt = saved.startedAt;
    this.grownAt = saved.grownAt;
  }
}

function remember<Value>(memory: Map<string, Value>, key: string, value: Value): void {
  memory.delete(key);
  memory.set(key, value);
  if (memory.size > MAX_REMEMBERED) memory.delete(memory.keys().next().value as string);
}
