/**
 * One stream of a node, as `streams.ts` keeps it.
 * @module
 */
import { StreamInflater } from "../codec/index.ts";
import type { SavedStreamInflater } from "../codec/index.ts";
import type { Address, Instant, StreamId } from "../kernel/index.ts";
import type { StreamAcceptors, StreamOwner } from "./stream-owner.ts";

export interface SavedStream {
  readonly id: StreamId;
  readonly from: Address;
  readonly owner: keyof StreamAcceptors | undefined;
  readonly compressible: boolean;
  readonly inflater: SavedStreamInflater | undefined;
  readonly endsAt: Instant;
  readonly head: readonly number[];
  readonly finished: boolean;
  readonly ended: boolean;
}

export class Stream {
  readonly id: StreamId;
  readonly from: Address;
  /** The end of its lifetime. Links have none. */
  readonly endsAt: Instant;
  owner: StreamOwner | undefined;
  /** Whether the data may begin with memberlist's compression wrapper. */
  compressible: boolean;
  inflater: StreamInflater | undefined;
  /** Opener bytes of an accepted stream that is not yet owned. */
  readonly head: number[] = [];
  finished = false;
  ended = false;
  /** It has ended, so further data is dropped. */
  isGone = false;

  constructor(
    { id, from, endsAt }: Pick<Stream, "id" | "from" | "endsAt">,
    owner: StreamOwner | undefined,
    compressible: boolean,
  ) {
    this.id = id;
    this.from = from;
    this.endsAt = endsAt;
    this.owner = owner;
    this.compressible = compressible;
  }

  save(owner: SavedStream["owner"]): SavedStream {
    const { id, from, endsAt, compressible, finished, ended } = this;
    const [head, inflater] = [[...this.head], this.inflater?.save()];
    return { id, from, endsAt, compressible, finished, ended, head, owner, inflater };
  }

  static restored(saved: SavedStream, owner: StreamOwner | undefined): Stream {
    const stream = new Stream(saved, owner, saved.compressible);
    stream.finished = saved.finished;
    stream.ended = saved.ended;
    stream.head.push(...saved.head);
    if (saved.inflater !== undefined) {
      stream.inflater = new StreamInflater();
      stream.inflater.restore(saved.inflater);
    }
    return stream;
  }
}
