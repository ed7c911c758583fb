/**
 * `node.serf`: Serf's events and queries.
 *
 * They reach Serf agents and hearsay nodes alike. Between hearsay nodes, topics and messages do the
 * same with larger payloads, repair and order.
 * @see docs/serf.md
 * @module
 */
import type { AgreementCommand } from "../../protocols/locks/agreement/index.ts";
import { encodeUtf8 } from "../../core/codec/index.ts";
import {
  checkOptions,
  abortable,
  checkInteger,
  HearsayError,
  LazyMap,
  optionError,
} from "../../core/kernel/index.ts";
import type { AbortOptions, Address, Instant, NodeEvent } from "../../core/kernel/index.ts";
import {
  CONFLICT_QUERY,
  decodeConflictAnswer,
  INTERNAL_PREFIX,
  MAX_LAMPORT_TIME,
  PING_QUERY,
} from "../../protocols/serf/index.ts";
import type {
  Coordinate,
  Distance,
  NetworkMap,
  PatternMatcher,
  SerfCommand,
  SerfLayerEvent,
  SerfQueryEvent,
} from "../../protocols/serf/index.ts";
import { Emitter } from "../events/emitter.ts";
import type { Unsubscribe } from "../events/emitter.ts";
import type { Subsystem } from "../subsystems/subsystem.ts";
import type { SubsystemHost } from "../subsystems/subsystem-host.ts";
import { noop } from "../noop.ts";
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

/** A user event, from any member. */
export interface SerfUserEvent {
  readonly type: "event";
  readonly name: string;
  readonly payload: Uint8Array;
  /** Lamport time. */
  readonly ltime: number;
  /**
   * Whether its sender lets receivers keep only the latest event of this name. It is `false` if the
   * event came with a state exchange, where Serf's wire has no field for it.
   */
  readonly coalesce: boolean;
  readonly at: Instant;
}

/** A query that this node may answer, once. */
export interface SerfQuestion {
  readonly type: "query";
  readonly name: string;
  readonly payload: Uint8Array;
  /** Lamport time. */
  readonly ltime: number;
  /** The member that asks; empty if it is a Serf agent before 0.9. */
  readonly from: string;
  readonly address: Address;
  /** Answers after this time are refused. */
  readonly deadline: Instant;
  readonly at: Instant;
  /**
   * Answers with up to about 1,000 bytes; text goes as UTF-8.
   * @throws HearsayError `ERR_MESSAGE_TOO_LARGE`, `ERR_TIMEOUT` after the deadline or a first answer, `ERR_STATE`
   */
  respond(payload: Uint8Array | string): Promise<void>;
}

/** A user event or a query. */
export type SerfNotice = SerfUserEvent | SerfQuestion;

const TENANT = "serf";

export class NodeSerf implements Subsystem {
  /** Changes the keys of all members, unlike `node.keys`. */
  readonly keys: SerfKeys;
  readonly #host: SubsystemHost;
  readonly #matchPattern: PatternMatcher | undefined;
  readonly #emitter: Emitter<SerfNotice>;
  readonly #queries = new LazyMap<number, SerfQuery>();

  constructor(
    host: SubsystemHost,
    encryption: KeyRules | undefined,
    matchPattern: PatternMatcher | undefined,
  ) {
    this.#host = host;
    this.#matchPattern = matchPattern;
    this.keys = new SerfKeys(host.wire.keyring, encryption, (name, payload, options) => {
      return this.#ask(name, payload, options);
    });
    this.#emitter = new Emitter((error, { type }) =>
      host.threw(`a listener of Serf's ${type}`, error),
    );
  }

  /**
   * Sends an event to all members, this node included. Best effort: members that are cut off for long miss it.
   * @param name up to 512 bytes together with the payload, as Serf has it
   * @param options `coalesce`: receivers may hold it for a moment and keep only the latest event of this name
   * @throws HearsayError `ERR_MESSAGE_TOO_LARGE`, `ERR_OPTION`, `ERR_STATE`
   */
  async event(
    name: string,
    payload: Uint8Array | string = "",
    options: { readonly coalesce?: boolean } = {},
  ): Promise<void> {
    checkSerfName(name);
    const { coalesce } = SERF_EVENT_OPTIONS.resolve(options);
    const bytes = bytesOf(payload);
    await this.#requestOfAll((id) => ({ type: "event", id, name, payload: bytes, coalesce }));
  }

  /**
   * Asks all members, or those that match a filter. The result is iterated once, with `for await`.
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
   * Asks members only whether they are there. `acks` of the result lists those that confirm, and
   * `unanswered` the others.
   * @throws HearsayError `ERR_OPTION`; other errors when the result is read
   */
  reach(options: Omit<SerfQueryOptions, "acks"> = {}): SerfQuery {
    return this.#ask(PING_QUERY, new Uint8Array(0), { ...checkOptions(options), acks: true });
  }

  /**
   * Makes the first join also deliver the latest events from before it. Call this between `start()`
   * and the join.
   * @throws HearsayError `ERR_STATE`
   */
  async replay(): Promise<void> {
    await this.#request((id) => ({ type: "replay", id }));
  }

  /**
   * Continues where an earlier run of this node has ended, with its last `clocks`: what was delivered by then does not come
   * again. Call `replay()` too, and the first join brings what this node has missed. Both belong between `start()` and the join.
   * @throws HearsayError `ERR_OPTION`, `ERR_STATE`
   */
  async resume({ members, events, queries }: NodeSerf["clocks"]): Promise<void> {
    for (const [name, clock] of Object.entries({ members, events, queries })) {
      checkInteger(`clocks.${name}`, clock, 1, MAX_LAMPORT_TIME);
    }
    // A clock shows the time of what comes next.
    const last = { members: members - 1, events: events - 1, queries: queries - 1 };
    await this.#request((id) => ({ type: "resume", id, ...last }));
  }

  /**
   * Asks the other members at which address they see a member. If two agents have one name, Serf
   * decides by this which one stays.
   * @returns the addresses, each with the names of the members that see it there
   * @throws HearsayError `ERR_OPTION`, `ERR_STATE`
   */
  async locate(
    name: string,
    options: AbortOptions = {},
  ): Promise<ReadonlyMap<Address, readonly string[]>> {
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
  }

  /**
   * Declares a member left, as `serf force-leave` does. Unlike `node.forceLeave`, it accepts
   * unknown members. A living member refutes it.
   * @param options `prune`: members no longer list it, until it is back
   * @throws HearsayError `ERR_OPTION`, `ERR_STATE`
   */
  async forceLeave(name: string, options: { readonly prune?: boolean } = {}): Promise<void> {
    checkSerfName(name);
    const { prune } = SERF_FORCE_LEAVE_OPTIONS.resolve(options);
    await this.#request((id) => ({ type: "announceGone", id, name, prune }));
    const { driver, agreement } = this.#host.running ?? {};
    const dismissal: AgreementCommand = { type: "dismiss", id: 0, name };
    if (agreement !== undefined) driver?.command(agreement.name, dismissal);
  }

  /** Whether a member has announced that it leaves, and is still there. */
  isLeaving(name: string): boolean {
    return this.#host.need().serf?.isLeaving(name) === true;
  }

  /** The Lamport times of intents, events and queries. */
  get clocks(): { readonly members: number; readonly events: number; readonly queries: number } {
    return this.#host.need().serf?.clocks ?? { members: 0, events: 0, queries: 0 };
  }

  /** A member's coordinate, in seconds, if one is known. @throws HearsayError `ERR_STATE` */
  coordinateOf(name: string): Coordinate | undefined {
    return this.#map().coordinateOf(name);
  }

  /**
   * The estimated round-trip time between two members, without sending a packet. The error is about
   * a tenth when both have been in the cluster for some minutes.
   * @param to default: this node
   * @throws HearsayError `ERR_STATE` without the option `serf: { coordinates: true }`,
   * `ERR_UNKNOWN_MEMBER` if a member has sent no coordinate: it has none, uses `setAckPayload`, or
   * was not probed yet
   */
  rtt(from: string, to?: string): number {
    return this.#map().rttMs(from, to);
  }

  /** The nearest living members with their estimated round-trip times, the nearest first. @throws HearsayError `ERR_STATE` */
  nearest(count: number): Distance[] {
    checkInteger("count", count, 0, Number.MAX_SAFE_INTEGER);
    return this.#map().distances().slice(0, count);
  }

  /** The living members within an estimated round-trip time, the nearest first. @throws HearsayError `ERR_OPTION`, `ERR_STATE` */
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
  ): Unsubscribe {
    const isKnown = type === "event" || type === "query";
    if (!isKnown) throw optionError("type", "event or query", type);
    if (typeof listener !== "function") throw optionError("listener", "a function", listener);
    return this.#emitter.on(type, listener);
  }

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
    const question = this.#questionOf(asked);
    if (!asked.name.startsWith(INTERNAL_PREFIX)) return this.#emitter.emit(question);
    const answer = this.keys.answer(asked.name, asked.payload);
    // A query that has ended meanwhile needs no answer.
    if (answer !== undefined) question.respond(answer).catch(noop);
  }

  #map(): NetworkMap {
    const map = this.#host.need().serf?.networkMap;
    if (map !== undefined) return map;
    const cure = "give it the option `serf: { coordinates: true }`";
    throw new HearsayError("ERR_STATE", `this node keeps no coordinates: ${cure}`);
  }

  #ask(name: string, payload: Uint8Array, options: SerfQueryOptions): SerfQuery {
    const { filter, timeoutMs = 0, acks, relayFactor } = SERF_QUERY_OPTIONS.resolve(options);
    checkFilter(filter, this.#matchPattern);
    const query = new SerfQuery();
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

  /** For a command that sends to all members: right after its start, the node may know none yet. */
  #requestOfAll(command: (id: number) => SerfCommand): Promise<unknown> {
    return this.#host.firstJoin()?.then(() => this.#request(command)) ?? this.#request(command);
  }

  #questionOf({ key, ...asked }: SerfQueryEvent): SerfQuestion {
    return {
      ...asked,
      type: "query",
      respond: async (payload) => {
        const bytes = bytesOf(payload);
        await this.#request((id) => ({ type: "respond", id, query: key, payload: bytes }));
      },
    };
  }
}

/** The caller may change its own bytes afterwards. */
function bytesOf(payload: unknown): Uint8Array {
  if (typeof payload === "string") return encodeUtf8(payload);
  if (payload instanceof Uint8Array) return Uint8Array.from(payload);
  throw optionError("payload", "a string or a Uint8Array", payload);
}
