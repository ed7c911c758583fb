/**
 * All that is under way in the model: messages in sessions, writes to disks, calls of the arbiter, and commands of programs.
 *
 * Each link keeps its order. A blocked link delays what it holds; the end of a session loses it.
 * @module
 */
import type { PeerId, SessionEnd } from "../../../kernel/index.ts";
import type { NodeInput } from "./model-node.ts";

/** Ends of links that are no nodes. */
export const DISK = 5;
export const ARBITER = 6;

export interface ArbiterCall {
  readonly type: "arbiterCall";
  readonly id: number;
  readonly version: string | undefined;
  readonly value: string | undefined;
}

export interface Parcel {
  readonly from: number;
  readonly to: number;
  readonly body: NodeInput | ArbiterCall | { type: "ringSave"; count: number; bytes: Uint8Array };
}

export class Network {
  parcels: Parcel[] = [];
  /** A bit for each receiver, by sender. */
  blocked: number[] = Array.from({ length: ARBITER + 1 }, () => 0);
  /** The same for sessions whose end the sender has yet to learn: what it posts is lost. */
  ended: number[] = [...this.blocked];

  get isWhole(): boolean {
    return this.blocked.every((bits) => bits === 0);
  }

  copy(): Network {
    const copy = new Network();
    copy.parcels = [...this.parcels];
    copy.blocked = [...this.blocked];
    copy.ended = [...this.ended];
    return copy;
  }

  block(from: number, to: number): void {
    this.blocked[from]! |= 1 << to;
  }

  isBlocked({ from, to }: Omit<Parcel, "body">): boolean {
    return (this.blocked[from]! & (1 << to)) !== 0;
  }

  send(from: number, to: number, body: Parcel["body"]): void {
    if ((this.ended[from]! & (1 << to)) === 0) this.parcels.push({ from, to, body });
  }

  /** The index of the oldest parcel that can arrive, or -1. */
  get next(): number {
    return this.parcels.findIndex((parcel) => !this.isBlocked(parcel));
  }

  /** The indexes of all that can. */
  get heads(): number[] {
    const links = this.parcels.map(linkOf);
    const isHead = (i: number): boolean => links.indexOf(links[i]!) === i;
    return [...links.keys()].filter((i) => isHead(i) && !this.isBlocked(this.parcels[i]!));
  }

  take(index: number): Parcel {
    const parcel = this.parcels.splice(index, 1)[0]!;
    if (parcel.body.type === "sessionDown") this.ended[parcel.to]! &= ~(1 << parcel.from);
    return parcel;
  }

  /** Loses all between two ends. */
  clear(one: number, other: number): void {
    this.parcels = this.parcels.filter(({ from, to }) => {
      return !(from === one && to === other) && !(from === other && to === one);
    });
    this.ended[one]! &= ~(1 << other);
    this.ended[other]! &= ~(1 << one);
  }

  /** `to` learns that its session with `from` has ended, before it gets anything of the next. */
  tellEnd(from: number, to: number, reason: SessionEnd): void {
    this.parcels.push({ from, to, body: { type: "sessionDown", peer: from as PeerId, reason } });
    this.ended[to]! |= 1 << from;
  }

  /** Where any parcel may come next, the order between links does not matter. */
  sort(): void {
    this.parcels.sort((a, b) => linkOf(a) - linkOf(b));
  }
}

function linkOf({ from, to }: Parcel): number {
  return from * 8 + to;
}
