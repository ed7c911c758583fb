/**
 * Selects entries of a timeline.
 * @module
 */
import { HearsayError, optionError } from "../../../hearsay/src/core/kernel/index.ts";
import { optionNames } from "../option-tables.ts";
import type { OptionNames } from "../option-tables.ts";
import { msOf } from "../scenario/times.ts";
import { lineOf } from "./entry.ts";
import type { Logged, TimelineEntry } from "./entry.ts";
import { FAULT_TYPES } from "../world/fault-types.ts";
import { MEMBERSHIP_EVENTS } from "./timeline-log.ts";
import type { TimelineLog } from "./timeline-log.ts";

/** An entry matches if it matches every field that is set. A list matches any of its items. */
export interface TimelineFilter {
  /**
   * The node of an event, note or failure, the sender or receiver of a message, or a node that a
   * fault affects.
   * @default any node
   */
  readonly node?: string | readonly string[];
  /** The kind of the entry. @default any kind */
  readonly kind?: TimelineEntry["kind"] | readonly TimelineEntry["kind"][];
  /**
   * The `name` of a protocol, such as `"requests"` or your own. If the node has a protocol of the
   * same name, both match, and yours alone matches `own.` and the name.
   * @default any protocol
   */
  readonly protocol?: string | readonly string[];
  /** The type of a message, event or fault, such as `"answer"` or `"kill"`. @default any type */
  readonly type?: string | readonly string[];
  /** The handler of a request, a topic, or a store. @default any name */
  readonly name?: string | readonly string[];
  /** Text that the entry's line contains, such as a key. @default any text */
  readonly text?: string | RegExp;
  /** The earliest time. An earlier message matches if it arrived since then. @default the start */
  readonly since?: number | string;
  /** The latest time. @default the end */
  readonly until?: number | string;
}

const KINDS: readonly string[] = ["fault", "message", "event", "note", "failure"];
const UNTRACED_TYPES: ReadonlySet<string> = new Set([
  ...FAULT_TYPES,
  ...MEMBERSHIP_EVENTS,
  "note",
  "failure",
]);
const STRINGS = "a string or a list of strings";
const TIME = 'milliseconds, or a string such as "30s"';

export const TIMELINE_FILTER: OptionNames<TimelineFilter> = optionNames<TimelineFilter>({
  node: STRINGS,
  kind: `${KINDS.join(", ")}, or a list of them`,
  protocol: STRINGS,
  type: STRINGS,
  name: STRINGS,
  text: "a string or a regular expression",
  since: TIME,
  until: TIME,
});

/** The number of known names that an error lists. */
const NAMES_SHOWN = 30;

/**
 * @internal
 * @throws HearsayError `ERR_OPTION`, or `ERR_STATE` if the filter asks for what only a trace has
 */
export function matcherOf(filter: TimelineFilter, log: TimelineLog): (entry: Logged) => boolean {
  if (typeof filter !== "object" || filter === null || Array.isArray(filter)) {
    throw optionError("filter", 'an object such as { node: "a", type: "request" }', filter);
  }
  TIMELINE_FILTER.resolve(filter);
  const nodes = listOf("node", filter.node, log.around.names());
  const kinds = listOf("kind", filter.kind, KINDS);
  const types = listOf("type", filter.type);
  const names = listOf("name", filter.name);
  const needsTrace =
    names !== undefined ||
    types?.some((type) => !UNTRACED_TYPES.has(type)) === true ||
    kinds?.includes("message") === true ||
    listOf("protocol", filter.protocol)?.some((one) => !log.protocols.has(one)) === true;
  if (needsTrace && !log.isTraced) {
    const message =
      "this timeline has no messages and only membership events: pass { trace: true } to new VirtualCluster() or as the third argument of runTrial()";
    throw new HearsayError("ERR_STATE", message);
  }
  const protocols = listOf("protocol", filter.protocol, [...log.protocols]);
  const { text } = filter;
  if (text !== undefined && typeof text !== "string" && !(text instanceof RegExp)) {
    throw optionError("text", "a string or a regular expression", text);
  }
  const since = msOf(filter.since ?? 0, "since");
  const until = filter.until === undefined ? Infinity : msOf(filter.until, "until");
  if (until < since) throw optionError("until", `a time from ${since} ms on`, filter.until);
  return (entry) =>
    entry.at <= until &&
    (entry.arrivedAt ?? entry.at) >= since &&
    has(kinds, entry.kind) &&
    has(types, entry.type) &&
    has(names, entry.name) &&
    (has(protocols, entry.protocol) || has(protocols, entry.protocol?.replace(/^own\./u, ""))) &&
    (nodes === undefined || concerns(entry, nodes)) &&
    (text === undefined || contains(lineOf(entry), text));
}

function listOf(option: string, given: unknown, known?: readonly string[]): string[] | undefined {
  if (given === undefined) return undefined;
  const list: unknown[] = Array.isArray(given) ? [...given] : [given];
  if (!list.every((item) => typeof item === "string")) throw optionError(option, STRINGS, given);
  const unknown = known && list.find((item) => !known.includes(item));
  if (known === undefined || unknown === undefined) return list;
  const shown = known.slice(0, NAMES_SHOWN).join(", ") + (known.length > NAMES_SHOWN ? ", …" : "");
  throw optionError(option, `one of ${shown}`, unknown);
}

function has(list: readonly string[] | undefined, value: string | undefined): boolean {
  return list === undefined || (value !== undefined && list.includes(value));
}

function concerns({ kind, node, to, affects }: Logged, nodes: readonly string[]): boolean {
  if (kind === "fault") return affects?.some((name) => nodes.includes(name)) ?? true;
  return has(nodes, node) || has(nodes, to);
}

/** `search` ignores the `lastIndex` of a global expression, unlike `test`. */
function contains(line: string, text: string | RegExp): boolean {
  return typeof text === "string" ? line.includes(text) : line.search(text) >= 0;
}
