/**
 * The replicas that the program has named for each store, in a machine without a directory. Such a
 * store sends its changes and comparisons only to these replicas, so its speed and its traffic do
 * not depend on the size of the cluster.
 *
 * Names are resolved at each use, because a replica may join later or restart at another address.
 * Messages are accepted from any peer, because two replicas never change their lists at once.
 * @module
 */
import { LazyMap, LazySet, NO_PEER, optionError, parseAddress } from "../../core/kernel/index.ts";
import type { Address, NodeSignal, PeerId, Peers, PeerSampler } from "../../core/kernel/index.ts";
import type { ReplicaName } from "./store.ts";

/** A replica whose address is `undefined` is looked up in the member list. */
export interface NamedReplica {
  readonly name: string;
  readonly address: Address | undefined;
}

interface Row {
  readonly replicas: readonly NamedReplica[];
  /** The peers that were interned for the replicas with an address. */
  readonly retained: readonly PeerId[];
}

/** The maximum length of a store's list of replicas. */
const MAX_NAMED_REPLICAS = 1024;

export class NamedReplicas {
  readonly #self: string;
  readonly #peers: Peers;
  private readonly rows = new LazyMap<string, Row>();
  /** The members that have failed, left or moved, and are still in the peer table. */
  private readonly gone = new LazySet<PeerId>();

  constructor(self: string, peers: Peers) {
    this.#self = self;
    this.#peers = peers;
  }

  /** The stores that have named replicas. */
  get stores(): Iterable<string> {
    return this.rows.keys();
  }

  has(store: string): boolean {
    return this.rows.has(store);
  }

  /** Whether the store already has exactly this list. */
  equals(store: string, replicas: readonly NamedReplica[]): boolean {
    const known = this.rows.get(store)?.replicas;
    return (
      known?.length === replicas.length &&
      known.every(({ name, address }, i) => {
        return name === replicas[i]?.name && address === replicas[i].address;
      })
    );
  }

  set(store: string, replicas: readonly NamedReplica[]): void {
    const retained = replicas.flatMap(({ name, address }) =>
      address === undefined || name === this.#self ? [] : this.#peers.intern(name, address),
    );
    this.delete(store);
    this.rows.set(store, { replicas, retained });
  }

  delete(store: string): void {
    for (const peer of this.rows.get(store)?.retained ?? []) this.#peers.release(peer);
    this.rows.delete(store);
  }

  onSignal({ type, peer }: NodeSignal): void {
    if (type === "peerUp") this.gone.delete(peer);
    if (type !== "peerDown") return;
    for (const other of this.gone) if (!this.#peers.has(other)) this.gone.delete(other);
    this.gone.add(peer);
  }

  /** Returns a sampler of the store's other replicas, or `undefined` if none were named. */
  of(store: string): PeerSampler | undefined {
    const row = this.rows.get(store);
    if (row === undefined) return undefined;
    const found = new Set<PeerId>();
    for (const replica of row.replicas)
      if (replica.name !== this.#self) found.add(this.#resolve(replica));
    found.delete(NO_PEER);
    return {
      size: found.size,
      sample(count, except, rng) {
        const chosen = [...found].filter((peer) => peer !== except);
        while (chosen.length > count) chosen.splice(rng.below(chosen.length), 1);
        return chosen;
      },
    };
  }

  /** The names of the store's other replicas. */
  namesOf(store: string): string[] {
    const names = this.rows.get(store)?.replicas.map(({ name }) => name) ?? [];
    return names.filter((name) => name !== this.#self);
  }

  /**
   * Whether a session to the replica may fail. A session needs the ID of the process of an unnamed
   * gossip node, which a list of replicas lacks. Datagrams and streams need only the address.
   */
  lacksSession(store: string, peer: PeerId): boolean {
    return this.rows.has(store) && this.#peers.nameOf(peer) === this.#peers.addressOf(peer);
  }

  #resolve({ name, address }: NamedReplica): PeerId {
    const peers = this.#peers;
    if (address !== undefined) return peers.at(address);
    let peer = peers.firstNamed(name);
    while (peer !== NO_PEER && this.gone.has(peer)) peer = peers.nextNamed(peer);
    return peer;
  }
}

/** Checks a program's list of replicas. @throws HearsayError `ERR_OPTION`, `ERR_ADDRESS` */
export function parseReplicas(replicas: readonly ReplicaName[]): NamedReplica[] {
  const expected = `an array of at most ${MAX_NAMED_REPLICAS} names, or objects with a name`;
  if (!Array.isArray(replicas) || replicas.length > MAX_NAMED_REPLICAS)
    throw optionError("replicas", expected, replicas);
  return Array.from(replicas, (replica: ReplicaName) => {
    const name = typeof replica === "string" ? replica : replica?.name;
    const address = typeof replica === "string" ? undefined : replica?.address;
    if (typeof name !== "string" || name === "") throw optionError("replicas", expected, replica);
    if (address !== undefined && typeof address !== "string")
      throw optionError("replicas", "objects whose address is a string", replica);
    return { name, address: address === undefined ? undefined : parseAddress(address) };
  });
}
