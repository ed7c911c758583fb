/**
 * Probes a node's contacts and lost peers, to join an overlay and to heal it after a partition.
 *
 * Views forget unreachable peers, so after a long partition neither side would know the other. A
 * node therefore keeps probing its contacts and a few lost peers, without a time limit. A probe
 * also finds the name of a contact that was given by its address alone. While all contacts are
 * down, the probes are frequent, because the maps of a restarted seed wait only briefly for them.
 * @see docs/protocols/hyparview.md, Contacts and partitions
 * @module
 */
import {
  checkInteger,
  DAY_MS,
  earlier,
  later,
  MAP_CALL_MS,
  NEVER,
  NO_PEER,
  optionError,
} from "../../core/kernel/index.ts";
import type { Address, Instant, Peers, Rng, TenantEffects } from "../../core/kernel/index.ts";
import type { ContactMessage, ProbeReply } from "./probes.ts";
import type { ContactAnswered, ContactReplaced } from "./events.ts";
import type { PeerEntry, ZonedEntry } from "./peer-entry.ts";

/** A node through which another node joins an overlay. */
export interface Contact {
  readonly address: Address;
  /** The contact's name. @default the node asks the contact for its name in a datagram */
  readonly name?: string;
  /** The only name that is trusted at this address. @internal */
  readonly expects?: string;
}

/** A contact or a lost peer. */
export interface RememberedPeer extends PeerEntry {
  readonly isSeed?: boolean;
  /** Whether the peer has missed several probes, or has lost its link. */
  readonly isSilent?: boolean;
}

interface Target {
  readonly address: Address;
  name: string | undefined;
  /** The only name that is trusted at this address, if there is one. */
  readonly expects: string | undefined;
  /** The random number that identifies the probes that await a reply. */
  number: number | undefined;
  unanswered: number;
}

type Effects = TenantEffects<ContactMessage>;

/**
 * The maximum number of contacts that an overlay remembers. Further contacts are ignored. One live
 * contact is enough.
 */
const MAX_CONTACTS = 16;
/**
 * The maximum number of lost peers that an overlay keeps probing. Beyond the limit, the overlay
 * forgets a peer that is known to have exited, or otherwise a random peer.
 */
const MAX_LOST_PEERS = 8;
/**
 * A contact counts as unreachable after this many unanswered probes, so that a single lost datagram
 * has no effect.
 */
const UNREACHABLE_PROBES = 3;
/**
 * A reachable contact is probed only once in this many rounds, because all nodes may share the same
 * contact.
 */
const ROUNDS_PER_CONTACT = 6;
/** The interval at which a node without any peer probes its contacts. */
const RETRY_MS = 500;

export class Contacts {
  readonly #self: ZonedEntry;
  readonly #peers: Peers;
  readonly #rejoinMs: number;
  readonly #isGone: (peer: PeerEntry) => boolean;
  /** The contacts that were given with a name. */
  named: readonly PeerEntry[] = [];
  private contacts: Target[] = [];
  private lost: Target[] = [];
  private roundAt: Instant = NEVER;
  private retryAt: Instant = NEVER;

  /** @throws HearsayError `ERR_OPTION` */
  constructor(
    { name, address, zone }: ZonedEntry,
    peers: Peers,
    rejoinMs = 5000,
    isGone: (peer: PeerEntry) => boolean = () => false,
  ) {
    checkInteger("rejoinMs", rejoinMs, 0, DAY_MS);
    this.#self = { name, address, zone };
    this.#peers = peers;
    this.#rejoinMs = rejoinMs;
    this.#isGone = isGone;
  }

  get deadline(): Instant {
    return earlier(this.roundAt, this.retryAt);
  }

  /** The contacts whose names are known, and the lost peers. */
  get remembered(): RememberedPeer[] {
    return [...this.contacts, ...this.lost].flatMap((target) => {
      const { address, expects: name = target.name } = target;
      const isSilent = target.unanswered >= UNREACHABLE_PROBES;
      return name === undefined
        ? []
        : [{ name, address, isSilent, isSeed: this.contacts.includes(target) }];
    });
  }

  /** Replaces the contacts, and asks new contacts for their names. */
  set(given: readonly Contact[], now: Instant, rng: Rng, effects: Effects): void {
    const others = given.slice(0, MAX_CONTACTS).filter(({ name }) => name !== this.#self.name);
    this.named = others.filter(hasName);
    const known = new Map(this.contacts.map((one) => [one.address, one]));
    this.contacts = [];
    for (const { name, address, expects } of others) {
      if (address === this.#self.address) continue;
      let target = known.get(address);
      if (target === undefined || target.expects !== expects) {
        target = { name, address, expects, number: undefined, unanswered: 0 };
      }
      this.contacts.push(target);
      if (target.name === undefined) this.#probe(target, rng, effects);
    }
    this.retrySoon(now);
    this.#schedule(now);
  }

  /** Remembers a peer that has become unreachable. */
  lose({ name, address }: PeerEntry, now: Instant, rng: Rng): void {
    if (this.#rejoinMs === 0) return;
    const contact = this.contacts.find((one) => one.address === address);
    if (contact !== undefined) {
      contact.unanswered = UNREACHABLE_PROBES;
      this.retryAt = earlier(this.retryAt, later(now, RETRY_MS));
      return;
    }
    this.forgetLost(address);
    const { length } = this.lost;
    let place = length < MAX_LOST_PEERS ? length : rng.below(length);
    // Prefer to forget a peer that is known to have exited. A node that forgot a silent peer would
    // wrongly consider itself the last node when the other nodes close.
    if (place < length && !this.#isGone(this.lost[place] as PeerEntry)) {
      const gone = this.lost.findIndex((one) => this.#isGone(one as PeerEntry));
      if (gone < 0 && this.#isGone({ name, address })) return;
      if (gone >= 0) place = gone;
    }
    this.lost[place] = { name, address, expects: name, number: undefined, unanswered: 0 };
    this.#schedule(now);
  }

  /** Called when a peer has closed its link. If the peer is a contact, it may be restarting. */
  onClosed(address: Address, now: Instant): void {
    if (this.#rejoinMs > 0 && this.contacts.some((one) => one.address === address))
      this.retryAt = earlier(this.retryAt, later(now, RETRY_MS));
  }

  /** Stops probing a lost peer. */
  forgetLost(address: Address): void {
    if (this.lost.length > 0) this.lost = this.lost.filter((one) => one.address !== address);
  }

  /** Probes all contacts shortly, unless the node has a peer by then. */
  retrySoon(now: Instant): void {
    if (this.contacts.length <= this.named.length) return;
    this.retryAt = earlier(this.retryAt, later(now, RETRY_MS));
  }

  /** Sends the probes that are due. Returns whether a round of `rejoinMs` has begun. */
  onTimeout(isAlone: boolean, now: Instant, rng: Rng, effects: Effects): boolean {
    const { length } = this.contacts;
    const areDown =
      this.#rejoinMs > 0 && length > 0 && this.contacts.every((one) => this.#isDown(one));
    if (now >= this.retryAt) {
      this.retryAt = isAlone ? later(now, RETRY_MS) : NEVER;
      if (isAlone) for (const contact of this.contacts) this.#probe(contact, rng, effects);
      else if (areDown) this.#probe(this.contacts[rng.below(length)] as Target, rng, effects);
    }
    if (areDown) this.retryAt = earlier(this.retryAt, later(now, MAP_CALL_MS));
    if (now < this.roundAt) return false;
    this.roundAt = later(now, this.#rejoinMs * (0.5 + rng.unit()));
    const silent = this.contacts.filter(({ unanswered }) => unanswered > 0);
    const contacts = rng.below(ROUNDS_PER_CONTACT) === 0 ? this.contacts : silent;
    for (const targets of [contacts, this.lost]) {
      if (targets.length === 0) continue;
      this.#probe(targets[rng.below(targets.length)] as Target, rng, effects);
    }
    return true;
  }

  /**
   * Handles the reply to a probe. Returns `found` if the sender is new or was unreachable, and so
   * may be in another overlay, `known` for any other valid reply, and `undefined` if the reply must
   * be ignored.
   */
  onReply({ number, sender }: ProbeReply, effects: Effects): "found" | "known" | undefined {
    const lost = this.lost.find((one) => one.number === number);
    if (lost !== undefined) {
      this.forgetLost(lost.address);
      // A node of an unrelated overlay may have taken the address.
      return lost.name === sender.name ? "found" : undefined;
    }
    const contact = this.contacts.find((one) => one.number === number);
    if (contact === undefined) return void effects.drop("lateReply");
    const isReplaced = contact.expects !== undefined && contact.expects !== sender.name;
    if (isReplaced || sender.name === this.#self.name) {
      const { address } = contact;
      this.contacts = this.contacts.filter((one) => one !== contact);
      if (isReplaced)
        effects.notify({ type: "contactReplaced", address } satisfies ContactReplaced);
      return undefined;
    }
    const isFound = contact.name !== sender.name || this.#isDown(contact);
    contact.name = sender.name;
    contact.number = undefined;
    contact.unanswered = 0;
    if (!isFound) return "known";
    const { name, address } = contact;
    effects.notify({ type: "contactAnswered", name, address } satisfies ContactAnswered);
    return "found";
  }

  #isDown({ name, address, unanswered }: Target): boolean {
    if (unanswered >= UNREACHABLE_PROBES) return true;
    return name !== undefined && this.#isGone({ name, address });
  }

  #probe(target: Target, rng: Rng, effects: Effects): void {
    const number = (target.number ??= rng.below(0x1_0000_0000));
    target.unanswered++;
    const { address, expects } = target;
    // Intern a peer for this address, because where UDP is blocked, the probe is sent on a link,
    // which requires a peer.
    const peer = expects === undefined ? NO_PEER : this.#peers.intern(expects, address);
    effects.sendTo(
      address,
      { type: "probe", number, sender: this.#self, target: expects },
      "alone",
    );
    if (peer !== NO_PEER) this.#peers.release(peer);
  }

  #schedule(now: Instant): void {
    if (this.#rejoinMs > 0 && this.roundAt === NEVER) this.roundAt = later(now, this.#rejoinMs);
  }
}

export function hasName(contact: Contact): contact is PeerEntry {
  return contact.name !== undefined;
}

/** A context has no such `self`, so an overlay cannot be made from a context alone. */
export function checkSelf(self: PeerEntry): void {
  if (typeof self?.name === "string" && typeof self.address === "string") return;
  const remedy =
    "On a node, pass { ...context, self: { name: context.name, address: context.address } }";
  throw optionError("self", "this node's name and address", self, remedy);
}
