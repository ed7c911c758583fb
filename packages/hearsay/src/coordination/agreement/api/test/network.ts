/**
 * All that is under way in the model: messages in sessions, writes to disks, calls of the arbiter, and commands of programs.
 *
 * Each link keeps its order. A blocked link delays what it holds; the end of a session loses it.
 * @module
 */
import type { PeerId, SessionEnd } from "../../../../core/kernel/index.ts";
import type { Delta } from "../../../../gossip/crdt/index.ts";
import type { NodeInput } from "./model-node.ts";
import type { ReplicaInput } from "./model-replica.ts";

/** Ends of links that are no nodes. */
export const DISK = 5;
export const ARBITER = 6;

export interface ArbiterCall {
  readonly type: "arbiterCall";
  readonly id: number;
  readonly version: string | undefined;
  readonly value: string | undefined;
}

export type CallKind = "add" | "latest" | "fill";

export type MapInput =
  | Exclude<ReplicaInput, { type: "update" }>
  | { readonly type: "mapCall"; readonly kind: CallKind }
  | { readonly type: "mapResume" }
  | { readonly type: "mapSave"; readonly rows: Delta<unknown>; readonly changes: number };

export interface InFlight {
  readonly from: number;
  readonly to: number;
  readonly body:
    | NodeInput
    | MapInput
    | ArbiterCall
    | { type: "ringSave"; count: number; bytes: Uint8Array };
}

export class Network {
  inFlight: InFlight[] = [];
  /** A bit for each receiver, by sender. */
  blocked: number[] = Array.from({ length: ARBITER + 1 }, () => 0);
  /** The same for sessions whose end the sender has yet to learn: what it posts is lost. */
  ended: number[] = [...this.blocked];

  get isWhole(): boolean {
    return this.blocked.every((bits) => bits === 0);
  }

  copy(): Network {
    const copy = new Network();
    copy.inFlight = [...this.inFlight];
    copy.blocked = [...this.blocked];
    copy.ended = [...this.ended];
    return copy;
  }

  block(from: number, to: number): void {
    this.blocked[from]! |= 1 << to;
  }

  isBlocked({ from, to }: Omit<InFlight, "body">): boolean {
    return (this.blocked[from]! & (1 << to)) !== 0;
  }

  send(from: number, to: number, body: InFlight["body"]): void {
    if ((this.ended[from]! & (1 << to)) === 0) this.inFlight.push({ from, to, body });
  }

  /** The index of the oldest message that can arrive, or -1. */
  get next(): number {
    return this.inFlight.findIndex((message) => !this.isBlocked(message));
  }

  /** The indexes of all that can. */
  get heads(): number[] {
    const links = this.inFlight.map(linkOf);
    const isHead = (i: number): boolean => links.indexOf(links[i]!) === i;
    return [...links.keys()].filter((i) => isHead(i) && !this.isBlocked(this.inFlight[i]!));
  }

  take(index: number): InFlight {
    const message = this.inFlight.splice(index, 1)[0]!;
    if (message.body.type === "sessionDown") this.ended[message.to]! &= ~(1 << message.from);
    return message;
  }

  /** Loses all between two ends. */
  clear(one: number, other: number): void {
    this.inFlight = this.inFlight.filter(({ from, to }) => {
      return !(from === one && to === other) && !(from === other && to === one);
    });
    this.ended[one]! &= ~(1 << other);
    this.ended[other]! &= ~(1 << one);
  }

  /** `to` learns that its session with `from` has ended, before it gets anything of the next. */
  reportEnd(from: number, to: number, reason: SessionEnd): void {
    this.inFlight.push({ from, to, body: { type: "sessionDown", peer: from as PeerId, reason } });
    this.ended[to]! |= 1 << from;
  }

  /** Where any message may come next, the order between links does not matter. */
  sort(): void {
    this.inFlight.sort((a, b) => linkOf(a) - linkOf(b));
  }
}

function linkOf({ from, to }: InFlight): number {
  return from * 8 + to;
}
