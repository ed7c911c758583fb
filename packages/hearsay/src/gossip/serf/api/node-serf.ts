/**
 * `node.serf`: Serf's events and queries.
 *
 * Events and queries reach both Serf agents and hearsay nodes. Between hearsay nodes, topics and
 * messages serve the same purpose, and add larger payloads, repair and ordering.
 * @see docs/serf.md
 * @module
 */
import { encodeUtf8 } from "../../../core/codec/index.ts";
import {
  abortable,
  checkInteger,
  checkOptions,
  HearsayError,
  isBytes,
  LazyMap,
  optionError,
} from "../../../core/kernel/index.ts";
import type { AbortOptions, Address, Instant, NodeEvent } from "../../../core/kernel/index.ts";
import {
  CONFLICT_QUERY,
  decodeConflictAnswer,
  INTERNAL_PREFIX,
  MAX_LAMPORT_TIME,
  PING_QUERY,
} from "../protocol/index.ts";
import type {
  Coordinate,
  Distance,
  NetworkMap,
  PatternMatcher,
  SerfCommand,
  SerfLayerEvent,
  SerfQueryEvent,
  SerfLayer,
} from "../protocol/index.ts";
import { Emitter } from "../../../runtime/events/emitter.ts";
import { noop } from "../../../runtime/noop.ts";
import {
  checkFilter,
  checkSerfName,
  SERF_EVENT_OPTIONS,
  SERF_FORCE_LEAVE_OPTIONS,
  SERF_QUERY_OPTIONS,
} from "./call-options.ts";
import type { SerfQueryOptions } from "./call-options.ts";
import { SerfKeys } from "./serf-keys.ts";
import type { KeyRules } from "./serf-keys.ts";
import { SerfAnswer, SerfQuery } from "./serf-query.ts";
import type { RunningMachine, SubsystemHost } from "../../../runtime/subsystem/subsystem-host.ts";
import type { SubscriptionOptions, Unsubscribe } from "../../../runtime/events/subscriptions.ts";

type SerfHost = SubsystemHost<
  RunningMachine & { readonly serf: SerfLayer | undefined; dismiss(name: string): void }
>;

/** A user event that any member has sent. */
export interface SerfUserEvent {
  readonly type: "event";
  readonly name: string;
  readonly payload: Uint8Array;
  /** The Lamport time of the event. */
  readonly ltime: number;
  /**
   * Whether the sender allows receivers to keep only the latest event with this name. It is `false`
   * if the event arrived in a state exchange, because Serf's wire format has no field for it there.
   */
  readonly coalesce: boolean;
  readonly at: Instant;
}

/** A query that this node can answer once. */
export interface SerfQuestion {
  readonly type: "query";
  readonly name: string;
  readonly payload: Uint8Array;
  /** The Lamport time of the query. */
  readonly ltime: number;
  /**
   * The name of the member that sent the query. It is empty if the sender is a Serf agent older
   * than 0.9.
   */
  readonly from: string;
  readonly address: Address;
  /** The time after which responses are rejected. */
  readonly deadline: Instant;
  readonly at: Instant;
  /**
   * Sends a response of up to about 1,000 bytes. A string is encoded as UTF-8.
   * @throws HearsayError `ERR_MESSAGE_TOO_LARGE`; `ERR_TIMEOUT` after the deadline or after a first
   *   response; `ERR_STATE`
   */
  respond(payload: Uint8Array | string): Promise<void>;
}

/** A user event or a query. */
export type SerfNotice = SerfUserEvent | SerfQuestion;

const TENANT = "serf";

/** Serf's user events and queries, available as `node.serf`. See docs/serf.md. */
export class NodeSerf {
  /**
   * Changes the encryption keys of all members, whereas `node.keys` changes only the keys of this
   * node.
   */
  readonly keys: SerfKeys;
  readonly #host: SerfHost;
  readonly #matchPattern: PatternMatcher | undefined;
  readonly #emitter: Emitter<SerfNotice>;
  readonly #queries = new LazyMap<number, SerfQuery>();

  constructor(
    host: SerfHost,
    encryption: KeyRules | undefined,
    matchPattern: PatternMatcher | undefined,
  ) {
    this.#host = host;
    this.#matchPattern = matchPattern;
    this.keys = new SerfKeys(
      host.calls,
      host.wire.keyring,
      encryption,
      (name, payload, options) => {
        return this.#ask(name, payload, options);
      },
    );
    this.#emitter = new Emitter(
      (error, { type }) => host.threw(`a listener of Serf's ${type}`, error),
      undefined,
      host.calls,
    );
  }

  /**
   * Sends a user event to all members, including this node. Delivery is best effort, so a member
   * misses the event during a long partition.
   * @param name The name of the event. The name and the payload together may have up to 512 bytes,
   * as in Serf.
   * @param options With `coalesce`, receivers may delay the event briefly and keep only the latest
   * event with this name.
   * @throws HearsayError `ERR_MESSAGE_TOO_LARGE`, `ERR_OPTION`, `ERR_STATE`
   */
  event(
    name: string,
    payload: Uint8Array | string = "",
    options: { readonly coalesce?: boolean } = {},
  ): Promise<void> {
    return this.#host.calls.run(async () => {
      checkSerfName(name);
      const { coalesce } = SERF_EVENT_OPTIONS.resolve(options);
      const bytes = bytesOf(payload);
      await this.#requestOfAll((id) => ({ type: "event", id, name, payload: bytes, coalesce }));
    });
  }

  /**
   * Sends a query to all members, or to the members that match a filter. You can iterate over the
   * responses once, with `for await`.
   * @throws HearsayError `ERR_OPTION`; other errors when the result is read
   */
  query(
    name: string,
    payload: Uint8Array | string = "",
    options: SerfQueryOptions = {},
  ): SerfQuery {
    checkSerfName(name);
    if (name.startsWith(INTERNAL_PREFIX)) {
      throw optionError("name", `a name that does not begin with ${INTERNAL_PREFIX}`, name);
    }
    return this.#ask(name, bytesOf(payload), options);
  }

  /**
   * Checks which members are reachable. In the result, `acks` lists the members that acknowledged,
   * and `unanswered` lists the others.
   * @throws HearsayError `ERR_OPTION`; other errors when the result is read
   */
  reach(options: Omit<SerfQueryOptions, "acks"> = {}): SerfQuery {
    return this.#ask(PING_QUERY, new Uint8Array(0), { ...checkOptions(options), acks: true });
  }

  /**
   * Makes the first join also deliver recent events from before the join. Call it between `start()`
   * and the join.
   * @throws HearsayError `ERR_STATE`
   */
  replay(): Promise<void> {
    return this.#host.calls.run(async () => {
      await this.#request((id) => ({ type: "replay", id }));
    });
  }

  /**
   * Resumes from the last `clocks` of this node's previous process, so that events are not
   * delivered twice. If you also call `replay()`, the first join delivers the events that this node
   * has missed. Call both between `start()` and the join.
   * @throws HearsayError `ERR_OPTION`, `ERR_STATE`
   */
  resume({ members, events, queries }: NodeSerf["clocks"]): Promise<void> {
    return this.#host.calls.run(async () => {
      for (const [name, clock] of Object.entries({ members, events, queries })) {
        checkInteger(`clocks.${name}`, clock, 1, MAX_LAMPORT_TIME);
      }
      // A clock holds the time of the next message, so the last handled time is one less.
      const last = { members: members - 1, events: events - 1, queries: queries - 1 };
      await this.#request((id) => ({ type: "resume", id, ...last }));
    });
  }

  /**
   * Asks the other members which address they have for a member. Serf uses this query to decide
   * which of two agents with the same name stays.
   * @returns each address, with the names of the members that reported it
   * @throws HearsayError `ERR_OPTION`, `ERR_STATE`
   */
  locate(
    name: string,
    options: AbortOptions = {},
  ): Promise<ReadonlyMap<Address, readonly string[]>> {
    return this.#host.calls.run(async () => {
      checkSerfName(name);
      const places = new Map<Address, string[]>();
      for await (const { from, payload } of this.#ask(CONFLICT_QUERY, encodeUtf8(name), options)) {
        const address = decodeConflictAnswer(payload);
        if (address === undefined) continue;
        const witnesses = places.get(address);
        if (witnesses === undefined) places.set(address, [from]);
        else witnesses.push(from);
      }
      return places;
    }, options);
  }

  /**
   * Marks a member as `left`, as `serf force-leave` does. Unlike `node.forceLeave`, it accepts
   * unknown members. A live member refutes the change.
   * @param options with `prune`, members also remove the member from their lists until it rejoins
   * @throws HearsayError `ERR_OPTION`, `ERR_STATE`
   */
  forceLeave(name: string, options: { readonly prune?: boolean } = {}): Promise<void> {
    return this.#host.calls.run(async () => {
      checkSerfName(name);
      const { prune } = SERF_FORCE_LEAVE_OPTIONS.resolve(options);
      await this.#request((id) => ({ type: "announceGone", id, name, prune }));
      this.#host.running?.dismiss(name);
    });
  }

  /** Whether a member has announced that it is leaving, but has not left yet. */
  isLeaving(name: string): boolean {
    return this.#host.need().serf?.isLeaving(name) === true;
  }

  /** The current Lamport times of membership intents (joins and leaves), events and queries. */
  get clocks(): { readonly members: number; readonly events: number; readonly queries: number } {
    return this.#host.need().serf?.clocks ?? { members: 0, events: 0, queries: 0 };
  }

  /**
   * Returns a member's network coordinate in seconds, if it is known.
   * @throws HearsayError `ERR_STATE`
   */
  coordinateOf(name: string): Coordinate | undefined {
    return this.#map().coordinateOf(name);
  }

  /**
   * Estimates the round-trip time between two members without sending a packet. The error is about
   * 10% once both members have been in the cluster for a few minutes.
   * @param to defaults to this node
   * @throws HearsayError `ERR_STATE` without the option `serf: { coordinates: true }`;
   *   `ERR_UNKNOWN_MEMBER` if a member's coordinate is unknown, because the member has none, uses
   *   `setAckPayload`, or has not been probed yet
   */
  rtt(from: string, to?: string): number {
    return this.#map().rttMs(from, to);
  }

  /**
   * Returns the nearest live members with their estimated round-trip times, nearest first.
   * @throws HearsayError `ERR_STATE`
   */
  nearest(count: number): Distance[] {
    checkInteger("count", count, 0, Number.MAX_SAFE_INTEGER);
    return this.#map().distances().slice(0, count);
  }

  /**
   * Returns the live members within an estimated round-trip time, nearest first.
   * @throws HearsayError `ERR_OPTION`, `ERR_STATE`
   */
  within(rttMs: number): Distance[] {
    if (!(rttMs >= 0)) throw optionError("rttMs", "a non-negative number", rttMs);
    return this.#map()
      .distances()
      .filter((member) => member.rttMs <= rttMs);
  }

  /**
   * Calls `listener` for every event or query, until you call the returned function.
   * @throws HearsayError `ERR_OPTION`
   */
  on<T extends SerfNotice["type"]>(
    type: T,
    listener: (notice: Extract<SerfNotice, { type: T }>) => void,
    options?: SubscriptionOptions,
  ): Unsubscribe {
    const isKnown = type === "event" || type === "query";
    if (!isKnown) throw optionError("type", "event or query", type);
    if (typeof listener !== "function") throw optionError("listener", "a function", listener);
    return this.#emitter.on(type, listener, options);
  }

  /** @internal */
  start(): void {}

  /** @internal */
  deliver(event: NodeEvent): boolean {
    const serfEvent = event as SerfLayerEvent;
    switch (serfEvent.type) {
      case "serfEvent":
        this.#emitter.emit({ ...serfEvent, type: "event" });
        return true;
      case "serfQuery":
        this.#deliverQuery(serfEvent);
        return true;
      case "serfAck":
        this.#queries.get(serfEvent.id)?.handleAck(serfEvent.from);
        return true;
      case "serfAnswer":
        this.#queries
          .get(serfEvent.id)
          ?.handleAnswer(new SerfAnswer(serfEvent.from, serfEvent.payload));
        return true;
      default:
        return false;
    }
  }

  /** @internal */
  close(): void {
    this.#emitter.close();
  }

  #deliverQuery(asked: SerfQueryEvent): void {
    if (!asked.name.startsWith(INTERNAL_PREFIX)) return this.#emitter.emit(this.#questionOf(asked));
    const answer = this.keys.answer(asked.name, asked.payload);
    // Ignore errors, because a query that has ended in the meantime needs no response.
    if (answer !== undefined) this.#respond(asked.key, answer).catch(noop);
  }

  #map(): NetworkMap {
    const map = this.#host.need().serf?.networkMap;
    if (map !== undefined) return map;
    const remedy = "give it the option `serf: { coordinates: true }`";
    throw new HearsayError("ERR_STATE", `this node keeps no coordinates: ${remedy}`);
  }

  #ask(name: string, payload: Uint8Array, options: SerfQueryOptions): SerfQuery {
    const { filter, timeoutMs = 0, acks, relayFactor } = SERF_QUERY_OPTIONS.resolve(options);
    checkFilter(filter, this.#matchPattern);
    const query = new SerfQuery(this.#host, options);
    let number = 0;
    const command = (id: number): SerfCommand => {
      number = id;
      this.#queries.set(id, query);
      return { type: "query", id, name, payload, filter, acks, relayFactor, timeoutMs };
    };
    void abortable(() => this.#requestOfAll(command), options)
      .then(
        (unanswered) => query.end(unanswered as readonly string[]),
        (error: unknown) => query.fail(error),
      )
      .then(() => this.#queries.delete(number));
    return query;
  }

  #request(command: (id: number) => SerfCommand): Promise<unknown> {
    return this.#host.request(TENANT, command);
  }

  /**
   * Runs a command that sends to all members. It waits for the first join, because a node that has
   * just started may not know any members yet.
   */
  #requestOfAll(command: (id: number) => SerfCommand): Promise<unknown> {
    return this.#host.firstJoin()?.then(() => this.#request(command)) ?? this.#request(command);
  }

  #questionOf({ key, ...asked }: SerfQueryEvent): SerfQuestion {
    return {
      ...asked,
      type: "query",
      respond: (payload) => this.#host.calls.run(() => this.#respond(key, payload)),
    };
  }

  async #respond(key: SerfQueryEvent["key"], payload: Uint8Array | string): Promise<void> {
    const bytes = bytesOf(payload);
    await this.#request((id) => ({ type: "respond", id, query: key, payload: bytes }));
  }
}

/** Returns a copy of the payload as bytes, because the caller may modify its array afterwards. */
function bytesOf(payload: unknown): Uint8Array {
  if (typeof payload === "string") return encodeUtf8(payload);
  if (isBytes(payload)) return Uint8Array.from(payload);
  throw optionError("payload", "a string or a Uint8Array", payload);
}
