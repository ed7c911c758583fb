/**
 * A story is a scripted scenario in which three connected `AgreementProtocol` machines go through
 * every situation that makes them send a message. The fuzzer can replace one of the messages.
 *
 *     ann bootstraps the ring, bob and eve join ─▶ claims, a record, a weight
 *         ─▶ ann hands over ─▶ a crash ─▶ forceLeave ─▶ all close
 *
 * With `isCrowd`, the cluster has many more members. They never open the ring, and learn about its
 * leader from notices.
 * @module
 */
import { PeerTable } from "hearsay/composition";
import { AgreementProtocol, encode, parseChannels } from "hearsay/internal";
import { Sfc32 } from "hearsay/kernel";
import type { Address, Instant, Message, MessageType, PeerId } from "hearsay/kernel";
import { WALL_MS } from "./house.ts";
import { promise, reasonOf } from "./target.ts";

/** The names of the rings. Each ring's name is also its policy. */
export const RINGS = ["all", "majority", "arbiter"] as const;

type Input = Parameters<AgreementProtocol["handle"]>[0];
type Effects = Parameters<AgreementProtocol["handle"]>[3];

const NAMES = ["ann", "bob", "eve"];
/** There are more onlookers than a leader notifies directly. */
const ONLOOKERS = Array.from({ length: 13 }, (_, at) => `onlooker-${at}`);
/** An unmodified story has about 600 inputs. */
const MAX_INPUTS = 20_000;

/** An input for one machine. */
type Post = readonly [to: number, input: object];

export class RingStory {
  readonly #ring: string;
  readonly #change: (message: Message) => Message;
  readonly #peers = new PeerTable();
  readonly #ids: PeerId[];
  readonly #machines = new Map<number, AgreementProtocol>();
  readonly #rng = new Sfc32(1);
  readonly #waiting: Post[] = [];
  #arbiter: { readonly version: string; readonly value: string } | undefined;
  #now = 0;
  #inputs = 0;

  constructor(ring: string, change: (message: Message) => Message, isCrowd: boolean = false) {
    this.#ring = ring;
    this.#change = change;
    this.#ids = (isCrowd ? [...NAMES, ...ONLOOKERS] : NAMES).map((name, at) => {
      const peer = this.#peers.intern(name, `10.0.0.${at + 1}:7946` as Address);
      this.#peers.setChannels(peer, parseChannels("mA"));
      this.#machines.set(
        at,
        new AgreementProtocol({ name, peers: this.#peers, probeIntervalMs: 1000 }),
      );
      return peer;
    });
  }

  tell(): void {
    const open = { type: "open", rule: this.#ring, isEligible: true, weight: 1, wallMs: WALL_MS };
    for (const at of this.#ids.keys()) {
      this.#waiting.push([at, { type: "start" }]);
      for (const peer of this.#ids) this.#signal(at, { type: "peerUp", peer });
    }
    for (const at of NAMES.keys()) {
      this.#command(at, { ...open, isDormant: false, hasDisk: true });
      this.#pass(at === 0 ? 2000 : 100);
    }
    for (const at of [1, 2, 0]) {
      for (const [id, key] of ["job:a", "lock:b", "tick:c"].entries()) {
        const claim = {
          id: id + 1,
          key,
          ttlMs: id === 2 ? 1000 : 0,
          replaces: 0,
          rebalances: true,
        };
        this.#command(at, { type: "claim", claim });
      }
      const attempt = { id: 4, key: "lock:d", ttlMs: 0, replaces: 0, rebalances: false };
      this.#command(at, { type: "claim", claim: { ...attempt, isTry: true } });
      this.#command(at, {
        type: "record",
        id: 9,
        records: [{ key: "k", value: Uint8Array.of(1) }],
      });
      this.#command(at, { type: "wish", isEligible: true, weight: 2 });
      this.#pass(100);
    }
    this.#command(0, { type: "close" });
    this.#pass(1000);
    this.#machines.delete(2);
    for (const at of this.#machines.keys())
      this.#signal(at, { type: "peerDown", peer: this.#ids[2], reason: "dead" });
    this.#command(0, { type: "dismiss", id: 7, name: "eve" });
    this.#pass(8000);
    this.#command(1, { type: "close" });
    this.#pass(1000);
  }

  #command(at: number, command: object): void {
    this.#waiting.push([at, { type: "command", command: { ring: this.#ring, ...command } }]);
  }

  #signal(at: number, signal: object): void {
    this.#waiting.push([at, { type: "signal", signal }]);
  }

  #pass(ms: number): void {
    const end = this.#now + ms;
    for (;;) {
      for (let next; (next = this.#waiting.shift()) !== undefined;) this.#handle(next);
      const deadline = Math.min(...Array.from(this.#machines.values(), (one) => one.deadline));
      promise(!Number.isNaN(deadline), "the next deadline is a time");
      this.#now = Math.max(this.#now, Math.min(deadline, end));
      if (deadline > end) return;
      for (const [at, machine] of this.#machines)
        if (machine.deadline <= this.#now) this.#waiting.push([at, { type: "timeout" }]);
    }
  }

  #handle([at, input]: Post): void {
    this.#count();
    const effects = {
      post: (peer: PeerId, message: Message) => this.#post(at, peer, message),
      notify: (event: Message) => this.#hear(at, event),
      expect: () => {},
      flush: () => {},
      drop: () => {},
    } as unknown as Effects;
    this.#machines.get(at)?.handle(input as Input, this.#now as Instant, this.#rng, effects);
  }

  /** Counts inputs and sent messages, which also stops a machine that sends endlessly. */
  #count(): void {
    promise(++this.#inputs <= MAX_INPUTS, "the machines come to rest");
  }

  #post(from: number, to: PeerId, sent: Message): void {
    this.#count();
    const message = readAgreement(writeAgreement(this.#change(sent)));
    if (message === undefined) return;
    const input = { type: "message", peer: this.#ids[from], message, isPosted: true };
    this.#waiting.push([this.#ids.indexOf(to), input]);
  }

  /**
   * Handles an event as the runtime would. It simulates the disk, the arbiter, and work that ends
   * immediately.
   */
  #hear(at: number, event: Message): void {
    const { type, id, count, version, value } = event as Message & Record<string, string>;
    if (type === "ringSave") this.#command(at, { type: "saved", count });
    if (type === "claimEnded") this.#command(at, { type: "release", id });
    if (type !== "arbiterCall") return;
    const isSwapped = value !== undefined && version === this.#arbiter?.version;
    if (isSwapped) this.#arbiter = { version: String(this.#inputs), value };
    const record = isSwapped || value === undefined ? this.#arbiter : undefined;
    this.#command(at, { type: "arbitrated", id, record, hasFailed: false });
  }
}

export const AGREEMENT_TYPES: readonly MessageType[] = new AgreementProtocol({
  name: "ann",
  peers: new PeerTable(),
  probeIntervalMs: 1000,
}).wire.messages;

export function writeAgreement(message: Message): Uint8Array {
  return encode(AGREEMENT_TYPES.find(({ type }) => type === message.type) as MessageType, message);
}

/** Decodes an agreement message. Returns `undefined` if the decoder rejects the bytes. */
export function readAgreement(bytes: Uint8Array): Message | undefined {
  const type = AGREEMENT_TYPES.find(({ prefix }) => prefix.every((byte, i) => bytes[i] === byte));
  let message: Message | undefined;
  reasonOf(() => void (message = type?.decode(bytes, type.prefix.length, bytes.length)));
  return message;
}
