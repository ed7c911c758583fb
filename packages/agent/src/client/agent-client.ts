/**
 * The HTTP API client that the commands use.
 * @module
 */
import type { NodeReport } from "hearsay";
import { UsageError } from "@hearsay/terminal";
import type * as z from "zod";
import { aggregateSchema, aggregatesSchema } from "../answers/aggregates.ts";
import type { AggregateJson } from "../answers/aggregates.ts";
import { keysSchema } from "../answers/keys.ts";
import type { KeysJson } from "../answers/keys.ts";
import {
  addedSchema,
  countedSchema,
  counterSchema,
  destroyedSchema,
  elementSchema,
  entriesSchema,
  mapsSchema,
  setSchema,
  valueSchema,
  writtenSchema,
} from "../answers/maps.ts";
import type { EntryJson } from "../answers/maps.ts";
import {
  explanationTextSchema,
  goneSchema,
  joinedSchema,
  leftSchema,
  memberSchema,
  membersSchema,
  statsSchema,
} from "../answers/members.ts";
import type { MemberJson } from "../answers/members.ts";
import { reportFrom, reportSchema } from "../answers/report.ts";
import { distancesSchema, serfAnswersSchema, serfEventSchema } from "../answers/serf.ts";
import {
  memberStateSchema,
  stateKeySchema,
  stateSchema,
  stateWrittenSchema,
} from "../answers/state.ts";
import { overlaySchema, publishedSchema, topicsSchema } from "../answers/topics.ts";
import type { OverlayJson, TopicJson } from "../answers/topics.ts";
import { anything } from "../answers/validation.ts";
import type { PageQuery } from "../http/routes/maps/key-pages.ts";
import type { SerfQueryBody } from "../http/routes/serf-routes.ts";
import { AgentConnection, ANSWER_MS } from "./agent-connection.ts";
import { readPages } from "./key-pages.ts";
import { AnswerTimeout } from "./request.ts";
import type { AgentAnswer } from "./request.ts";

/**
 * The timeout of an examination, which tests at most 64 members and takes a few seconds per 16 of
 * them. The timeout covers that time, 15 s for probing packet sizes, and a margin.
 */
const EXAMINATION_MS = 60_000;

/** The member and the key to watch. By default, all members and keys are watched. */
export interface StateWatch {
  readonly member?: string;
  readonly key?: string;
}

export class AgentClient extends AgentConnection {
  async members(): Promise<MemberJson[]> {
    return (await this.call("GET", "/v1/members", membersSchema)).members;
  }

  explain(name: string): Promise<z.output<typeof explanationTextSchema>> {
    const path = `/v1/members/${segment(name)}/explain`;
    return this.call("GET", path, explanationTextSchema);
  }

  self(): Promise<MemberJson> {
    return this.call("GET", "/v1/self", memberSchema);
  }

  stats(): Promise<Record<string, unknown>> {
    return this.call("GET", "/v1/stats", statsSchema);
  }

  join(addresses: readonly string[]): Promise<z.output<typeof joinedSchema>> {
    return this.call("POST", "/v1/join", joinedSchema, { addresses });
  }

  changeTags(
    set: Readonly<Record<string, string>>,
    remove: readonly string[],
  ): Promise<MemberJson> {
    return this.call("PATCH", "/v1/tags", memberSchema, { set, delete: remove });
  }

  keys(): Promise<KeysJson> {
    return this.call("GET", "/v1/keys", keysSchema);
  }

  /** Installs a key, which is given in base64. */
  installKey(key: string): Promise<KeysJson> {
    return this.call("POST", "/v1/keys", keysSchema, { key });
  }

  useKey(fingerprint: string): Promise<KeysJson> {
    return this.call("PUT", "/v1/keys/primary", keysSchema, { fingerprint });
  }

  removeKey(fingerprint: string): Promise<KeysJson> {
    return this.call("DELETE", `/v1/keys/${fingerprint}`, keysSchema);
  }

  forceLeave(name: string): Promise<z.output<typeof goneSchema>> {
    const path = `/v1/members/${segment(name)}/force-leave`;
    return this.call("POST", path, goneSchema);
  }

  topics(): Promise<{ topics: TopicJson[] }> {
    return this.call("GET", "/v1/topics", topicsSchema);
  }

  publish(topic: string, payload: Uint8Array): Promise<z.output<typeof publishedSchema>> {
    const path = `/v1/topics/${segment(topic)}`;
    return this.call("POST", path, publishedSchema, payload);
  }

  sendSerfEvent(
    name: string,
    payload: Uint8Array,
    coalesce: boolean,
  ): Promise<z.output<typeof serfEventSchema>> {
    const path = `/v1/serf/events/${segment(name)}?coalesce=${coalesce}`;
    return this.call("POST", path, serfEventSchema, payload);
  }

  askSerfQuery(name: string, query: SerfQueryBody): Promise<z.output<typeof serfAnswersSchema>> {
    const path = `/v1/serf/queries/${segment(name)}`;
    return this.call("POST", path, serfAnswersSchema, query, (query.timeoutMs ?? 0) + ANSWER_MS);
  }

  distances(from?: string, to?: string): Promise<z.output<typeof distancesSchema>> {
    return this.call("GET", `/v1/serf/rtt${queryText({ from, to })}`, distancesSchema);
  }

  /** Streams the messages of a topic until `stop` is aborted. */
  messages(topic: string, stop: AbortSignal): Promise<AgentAnswer> {
    return this.follow(`/v1/topics/${segment(topic)}/messages`, stop);
  }

  /**
   * Streams the events until `stop` is aborted. The stream resumes after `lastId`, or else begins
   * with the list of members.
   */
  events(stop: AbortSignal, lastId?: string): Promise<AgentAnswer> {
    return this.follow("/v1/events", stop, lastId);
  }

  maps(): Promise<z.output<typeof mapsSchema>> {
    return this.call("GET", "/v1/maps", mapsSchema);
  }

  openMap(map: string, how: MapQuery): Promise<unknown> {
    return this.call("PUT", `/v1/maps/${segment(map)}${queryText(how)}`, anything);
  }

  /**
   * Lists the entries of a map. In this and the following methods, `conflict` is the conflict
   * resolution that the map must have, or that it gets if this request opens it.
   */
  async mapEntries(
    map: string,
    which: PageQuery,
    conflict?: string,
  ): Promise<z.output<typeof entriesSchema>> {
    const read = async (page: PageQuery) => {
      const path = `/v1/maps/${segment(map)}${queryText({ conflict, ...page })}`;
      const { entries, next } = await this.call("GET", path, entriesSchema);
      return { items: entries, next };
    };
    const { items, next } = await readPages<EntryJson>(which, read);
    return { map, entries: items, next };
  }

  /**
   * Reads a value, and its ETag if the agent provides one. With `latest`, the value is read from
   * the map's owner.
   */
  async key(
    map: string,
    key: string,
    how: MapQuery & { readonly latest: true | undefined },
  ): Promise<[z.output<typeof valueSchema>, etag: string | undefined]> {
    const answer = await this.request("GET", `${keyPath(map, key)}${queryText(how)}`);
    return [await this.read(answer, valueSchema), answer.etag];
  }

  /**
   * Sets a key, or deletes it if the value is `undefined`. Waits until `how.copies` other nodes
   * have the write.
   */
  async writeKey(
    map: string,
    key: string,
    value: unknown,
    how: WriteQuery,
    conditions: Readonly<Record<string, string>> = {},
  ): Promise<z.output<typeof writtenSchema>> {
    const path = `${keyPath(map, key)}${queryText(how)}`;
    const body = value === undefined ? undefined : Buffer.from(JSON.stringify(value));
    const method = body === undefined ? "DELETE" : "PUT";
    return this.read(await this.request(method, path, body, undefined, conditions), writtenSchema);
  }

  addToKey(
    map: string,
    key: string,
    amount: number,
    how: Omit<WriteQuery, "copies">,
  ): Promise<z.output<typeof addedSchema>> {
    return this.call("POST", `${keyPath(map, key)}/add${queryText(how)}`, addedSchema, { amount });
  }

  /** Streams the changes of a map until `stop` is aborted. */
  mapChanges(map: string, stop: AbortSignal, conflict?: string): Promise<AgentAnswer> {
    const path = `/v1/maps/${segment(map)}/changes${queryText({ conflict })}`;
    return this.follow(path, stop);
  }

  /** Removes a map, set or counter from the whole cluster. */
  destroy(
    kind: "map" | "set" | "counter",
    name: string,
    conflict?: string,
  ): Promise<z.output<typeof destroyedSchema>> {
    const path = `/v1/${kind}s/${segment(name)}${queryText({ conflict })}`;
    return this.call("DELETE", path, destroyedSchema);
  }

  counter(counter: string): Promise<z.output<typeof counterSchema>> {
    return this.call("GET", `/v1/counters/${segment(counter)}`, counterSchema);
  }

  count(
    counter: string,
    amount: number,
    copies: number | "all",
  ): Promise<z.output<typeof countedSchema>> {
    const path = `/v1/counters/${segment(counter)}${queryText({ copies })}`;
    return this.call("POST", path, countedSchema, { amount });
  }

  async elements(set: string, which: PageQuery): Promise<z.output<typeof setSchema>> {
    const read = async (page: PageQuery) => {
      const path = `/v1/sets/${segment(set)}${queryText(page)}`;
      const { elements, next } = await this.call("GET", path, setSchema);
      return { items: elements, next };
    };
    const { items, next } = await readPages<string>(which, read);
    return { set, elements: items, next };
  }

  /** Adds an element to a set, or removes it. */
  element(
    verb: "add" | "delete",
    set: string,
    element: string,
    how: Pick<WriteQuery, "copies" | "ttlMs">,
  ): Promise<z.output<typeof elementSchema>> {
    const where = `/v1/sets/${segment(set)}/elements/${segment(element)}`;
    const method = verb === "add" ? "PUT" : "DELETE";
    return this.call(method, `${where}${queryText(how)}`, elementSchema);
  }

  aggregates(): Promise<z.output<typeof aggregatesSchema>> {
    return this.call("GET", "/v1/aggregates", aggregatesSchema);
  }

  /** Waits for the next result of an aggregate, which takes a few seconds. */
  aggregate(name: string): Promise<AggregateJson> {
    return this.call("POST", `/v1/aggregates/${segment(name)}`, aggregateSchema);
  }

  /** Streams the results of an aggregate until `stop` is aborted. */
  results(aggregate: string, stop: AbortSignal): Promise<AgentAnswer> {
    return this.follow(`/v1/aggregates/${segment(aggregate)}/results`, stop);
  }

  stateMembers(): Promise<z.output<typeof stateSchema>> {
    return this.call("GET", "/v1/state", stateSchema);
  }

  memberState(member: string): Promise<z.output<typeof memberStateSchema>> {
    const path = `/v1/state/members/${segment(member)}`;
    return this.call("GET", path, memberStateSchema);
  }

  memberKey(member: string, key: string): Promise<z.output<typeof stateKeySchema>> {
    const path = `/v1/state/members/${segment(member)}/${segment(key)}`;
    return this.call("GET", path, stateKeySchema);
  }

  setStateKey(
    key: string,
    value: unknown,
    ttlMs?: number,
  ): Promise<z.output<typeof stateWrittenSchema>> {
    const query = ttlMs === undefined ? "" : `?ttlMs=${ttlMs}`;
    const path = `/v1/state/keys/${segment(key)}${query}`;
    return this.call("PUT", path, stateWrittenSchema, Buffer.from(JSON.stringify(value)));
  }

  deleteStateKey(key: string): Promise<z.output<typeof stateWrittenSchema>> {
    const path = `/v1/state/keys/${segment(key)}`;
    return this.call("DELETE", path, stateWrittenSchema);
  }

  /** Streams the changes of the members' state until `stop` is aborted. */
  stateChanges(watch: StateWatch, stop: AbortSignal): Promise<AgentAnswer> {
    const query = new URLSearchParams({ ...watch }).toString();
    return this.follow(`/v1/state/changes?${query}`, stop);
  }

  overlay(): Promise<OverlayJson> {
    return this.call("GET", "/v1/overlay", overlaySchema);
  }

  /** Runs an examination. Resolves with `undefined` if the agent does not finish in time. */
  async examine(): Promise<NodeReport | undefined> {
    try {
      return reportFrom(
        await this.call("POST", "/v1/examination", reportSchema, undefined, EXAMINATION_MS),
      );
    } catch (error) {
      if ((error as Error).cause instanceof AnswerTimeout) return undefined;
      throw error;
    }
  }

  leave(): Promise<{ told: boolean }> {
    return this.call("POST", "/v1/leave", leftSchema);
  }
}

/** The options of a map. */
export interface MapQuery {
  readonly conflict: string | undefined;
  readonly policy?: string | undefined;
}

/** How a key is written. */
export interface WriteQuery extends MapQuery {
  readonly copies: number | "all";
  /** The time to live of the key, in milliseconds. */
  readonly ttlMs?: number | undefined;
}

/**
 * Encodes a name as a URL path segment.
 * @throws UsageError for an empty name, and for "." and "..", which URL parsers remove
 */
export function segment(name: string): string {
  if (name !== "" && name !== "." && name !== "..") return encodeURIComponent(name);
  throw new UsageError(`expected a name that is not empty, "." or "..", got "${name}"`);
}

/** Returns the query string, including the `?`, for the parameters that are defined. */
export function queryText(values: object): string {
  const query = new URLSearchParams();
  for (const [key, value] of Object.entries(values)) {
    if (value !== undefined) query.set(key, String(value));
  }
  return query.size === 0 ? "" : `?${query}`;
}

function keyPath(map: string, key: string): string {
  return `/v1/maps/${segment(map)}/keys/${segment(key)}`;
}
