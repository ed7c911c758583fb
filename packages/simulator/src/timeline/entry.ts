/**
 * The entries of a cluster's timeline, and their text.
 *
 *      1204ms  test    partition a | b c
 *      1300ms  a       → b requests request "put" id=3 value={"key":"k"}  LOST: partition
 *      2911ms  b       suspects a: no ack
 *
 * @module
 */
import { isBytes, oneLine } from "../../../hearsay/src/core/kernel/index.ts";

/** Something that happened in a `VirtualCluster`. */
export interface TimelineEntry {
  /** The virtual milliseconds since the cluster was created. For a message, when it was sent. */
  readonly at: number;
  /** A `failure` is an error that made the run fail. */
  readonly kind: "fault" | "message" | "event" | "note" | "failure";
  /** The type of the message or event, or the method that injected the fault, such as `kill`. */
  readonly type: string;
  /** The node at which it happened, or the sender of a message. */
  readonly node?: string | undefined;
  /** The receiver of a message. It is an address if no node has that address. */
  readonly to?: string | undefined;
  /** The `name` of the protocol that sent the message or emitted the event. */
  readonly protocol?: string | undefined;
  /** The handler of a request or its answer, the topic, or the store. */
  readonly name?: string | undefined;
  /** The other fields of the message or event. Long strings, bytes and lists are truncated. */
  readonly fields: Readonly<Record<string, unknown>>;
  /** When the receiver read the message. It is `undefined` if the message has not arrived. */
  readonly arrivedAt?: number | undefined;
  /** Why the message was lost, such as `partition` or `b is down`. */
  readonly lost?: string | undefined;
  /** What was in the way of the message when it was sent, such as `partition` or `b is paused`. */
  readonly delayedBy?: string | undefined;
  /** The entry as one line of text. */
  readonly text: string;
}

/** An entry as the log keeps it. The fate of a message is filled in later. @internal */
export interface Logged extends Omit<TimelineEntry, "text" | "arrivedAt" | "lost" | "delayedBy"> {
  /** The position among all entries. */
  readonly number: number;
  arrivedAt?: number | undefined;
  lost?: string | undefined;
  delayedBy?: string | undefined;
  /** The nodes that a fault affects. It is `undefined` if the fault affects all nodes. */
  readonly affects?: readonly string[] | undefined;
  /** Replaces the type and the fields in the text. */
  readonly words?: string | undefined;
}

const TIME_WIDTH = 9;
const NAME_WIDTH = 6;

/** @internal */
export function entryOf(logged: Logged): TimelineEntry {
  const { number: _number, affects: _affects, words: _words, ...entry } = logged;
  return { ...entry, fields: logged.fields, text: lineOf(logged) };
}

/** @internal */
export function lineOf(logged: Logged): string {
  const { at, kind, node = "test" } = logged;
  const who = kind === "fault" ? "test" : node;
  return oneLine(
    `${timeOf(at).padStart(TIME_WIDTH)}  ${who.padEnd(NAME_WIDTH)}  ${wordsOf(logged)}`,
  );
}

function wordsOf(logged: Logged): string {
  const { words, kind, to, protocol, type, name, fields } = logged;
  if (words !== undefined) return words;
  const parts = [kind === "message" ? `→ ${to}` : "event", protocol, type];
  if (name !== undefined) parts.push(JSON.stringify(name));
  for (const [key, value] of Object.entries(fields)) {
    // The flags of the protocols are mostly false, but `false` as an application's value matters.
    if (value === false && /^(?:is|has)[A-Z]/u.test(key)) continue;
    parts.push(`${key}=${valueText(value)}`);
  }
  const text = parts.filter((part) => part !== undefined).join(" ");
  return kind === "message" ? `${text}  ${fateOf(logged)}` : text;
}

function fateOf({ arrivedAt, lost, delayedBy }: Logged): string {
  if (lost !== undefined) return `LOST: ${lost}`;
  const fate = arrivedAt === undefined ? "not arrived" : `arrived ${timeOf(arrivedAt)}`;
  return delayedBy === undefined ? `(${fate})` : `DELAYED: ${delayedBy} (${fate})`;
}

function timeOf(at: number): string {
  return `${Math.round(at)}ms`;
}

function valueText(value: unknown): string {
  if (isBytes(value)) return bytesText(value);
  if (Array.isArray(value)) return `[${value.map(valueText).join(",")}]`;
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value !== "object" || value === null) return String(value);
  const fields = Object.entries(value).map(([key, field]) => `${key}:${valueText(field)}`);
  return `{${fields.join(",")}}`;
}

/** Shows the ASCII text in bytes, so that a filter finds the keys of a binary encoding. */
function bytesText(bytes: Uint8Array): string {
  const text = String.fromCharCode(...bytes);
  return /[\w-]{2}/u.test(text) ? `<${text.replaceAll(/[^ -~]+/gu, "·")}>` : `<${bytes.length} B>`;
}
