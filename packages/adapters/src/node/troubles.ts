/**
 * Reports adapter errors that cannot be thrown to any caller.
 * @module
 */
import { HearsayError } from "hearsay";
import type { ReliableChannel } from "hearsay";
import { REPORT_INTERVAL_MS } from "hearsay/internal";
import type { ProgramNode } from "./program-node.ts";

const REPORTED = /* @__PURE__ */ new WeakSet<object>();

/**
 * Emits a `trouble` event and a process warning. The warning is needed because the program has no
 * listeners on a node that an adapter created.
 */
export function reportTrouble({ node }: ProgramNode, error: HearsayError): void {
  REPORTED.add(error);
  node.dispatchEvent({ type: "trouble", error });
  process.emitWarning(error);
}

/** Returns a rejection handler for messages that the framework does not await. */
export function unsentReporter(program: ProgramNode, adapter: string): (cause: unknown) => void {
  return failureReporter(program, `the adapter "${adapter}" could not send a message`);
}

/**
 * Returns a handler that reports each error code at most once a minute. It ignores an error that
 * has already been reported.
 */
export function failureReporter(program: ProgramNode, what: string): (cause: unknown) => void {
  const reportedAt = new Map<string, number>();
  return (cause) => {
    if (REPORTED.has(cause as object)) return;
    const { code, message } = cause as HearsayError;
    const now = program.platform.now();
    if (now - (reportedAt.get(code) ?? -Infinity) < REPORT_INTERVAL_MS) return;
    reportedAt.set(code, now);
    reportTrouble(program, new HearsayError(code, `${what}: ${message}`, { cause }));
  };
}

/**
 * Emits a `trouble` event if an instance is lost before it has acknowledged all messages. An
 * instance that has closed its adapter no longer serves clients or services, so messages that were
 * in flight at its close do not count as lost.
 */
export function reportLoss(
  { node }: ProgramNode,
  channel: Pick<ReliableChannel, "name" | "wasClosedBy">,
  member: string,
  lost: number,
): void {
  if (lost === 0 || channel.wasClosedBy(member)) return;
  const text = `${member} has not confirmed the last ${lost} messages of the adapter "${channel.name}": that member has exited, is unreachable, or is too slow`;
  node.dispatchEvent({
    type: "trouble",
    error: new HearsayError("ERR_SEND", text, { received: member }),
  });
}
