/**
 * Streams the events of the cluster to Serf's RPC clients.
 * @module
 */
import type { SerfQuestion } from "hearsay";
import type { ClusterEvent } from "./cluster-events.ts";
import type { EventFilter } from "./event-filter.ts";
import type { RpcCall } from "./rpc-call.ts";
import { encodeMembers } from "./rpc-members.ts";

/** A query that a client may answer. */
export interface AskedQuery {
  readonly question: SerfQuestion;
  isAnswered: boolean;
}

/**
 * The maximum number of pending queries that one client can answer. Beyond the limit, the oldest
 * queries are dropped.
 */
const MAX_ASKED = 1024;

/**
 * The queries that a client may answer, keyed by the IDs with which they were sent to the client.
 */
export class AskedQueries {
  readonly #byId = new Map<number, AskedQuery>();
  #last = 0;

  /** @returns the ID of the query */
  add(question: SerfQuestion): number {
    this.#byId.set(++this.#last, { question, isAnswered: false });
    this.#byId.delete(this.#last - MAX_ASKED);
    return this.#last;
  }

  get(id: number): AskedQuery | undefined {
    return this.#byId.get(id);
  }
}

/**
 * The estimated size of a member, excluding its name and tags, in an event that is queued for a
 * client.
 */
const MEMBER_BYTES = 160;

/** Each member event is encoded only once, and all clients share the result. */
const encoded = new WeakMap<
  ClusterEvent,
  { readonly bytes: number; record?: Promise<Uint8Array> }
>();

/** @returns a function that stops the stream */
export function followEvents(
  { seq, client, host }: RpcCall<unknown>,
  filter: EventFilter,
  asked: AskedQueries,
): () => void {
  return host.events.on((happening) => {
    if (happening.kind === "user") {
      const { name, payload, ltime, coalesce } = happening.event;
      if (!filter.wants("user", name)) return;
      const record = {
        Event: "user",
        LTime: ltime,
        Name: name,
        Payload: payload,
        Coalesce: coalesce,
      };
      client.send(seq, "", record, name.length + payload.length);
    } else if (happening.kind === "query") {
      const { name, payload, ltime } = happening.question;
      if (!filter.wants("query", name)) return;
      const ID = asked.add(happening.question);
      const record = { Event: "query", ID, LTime: ltime, Name: name, Payload: payload };
      client.send(seq, "", record, name.length + payload.length);
    } else if (filter.wants(happening.kind)) {
      const { kind, members } = happening;
      const shared = encoded.get(happening) ?? {
        bytes: members.reduce(
          (sum, { name, meta }) => sum + MEMBER_BYTES + name.length + meta.length,
          0,
        ),
      };
      encoded.set(happening, shared);
      const encode = (): Promise<Uint8Array> => {
        return (shared.record ??= encodeMembers({ Event: kind }, members, host.node));
      };
      client.send(seq, "", encode, shared.bytes);
    }
  });
}
