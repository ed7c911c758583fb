/**
 * The id of a node's process. It describes the process, so that a node that never met the process
 * can find out whether it has exited.
 *
 *     token/socket/kernel/platform
 *
 * @module
 */
import { utf8Size } from "../../../core/codec/index.ts";

/** The parts of an id. A part that is unknown is empty. */
export interface ProcessId {
  /** A value that makes the id unique. */
  readonly token: string;
  /** Identifies the bound address on its kernel. Two running nodes never have the same value. */
  readonly socket: string;
  /** Describes the process to other processes of the same kernel. */
  readonly kernel: string;
  /** Describes the process to discovery providers. Only this part may contain `/`. */
  readonly platform: string;
}

/**
 * The maximum size, in bytes, of a discovery provider's description of a process. A longer
 * description is reported as `trouble` and not used. The other parts of an id need up to 96 bytes.
 */
const MAX_DESCRIPTION_BYTES = 160;

export function formatProcessId({ token, socket, kernel, platform }: ProcessId): string {
  return [token, socket, kernel, platform].join("/");
}

export function parseProcessId(id: string): ProcessId {
  const [token = "", socket = "", kernel = "", ...rest] = id.split("/");
  return { token, socket, kernel, platform: rest.join("/") };
}

/** Whether a provider's description fits into an id. */
export function isDescription(value: unknown): value is string {
  return typeof value === "string" && utf8Size(value) <= MAX_DESCRIPTION_BYTES;
}

/** Whether two different processes have bound the same socket, so that at most one still runs. */
export function areRivals(one: string, other: string): boolean {
  const socket = socketOf(one);
  return one !== other && socket !== "" && socket === socketOf(other);
}

/** Each new link compares its process with all known processes, so this avoids parsing the whole id. */
function socketOf(id: string): string {
  const start = id.indexOf("/") + 1;
  const end = id.indexOf("/", start);
  return start === 0 ? "" : id.slice(start, end < 0 ? undefined : end);
}
