/**
 * Reports problems of an adapter that belong to no call of the program.
 * @module
 */
import { HearsayError } from "hearsay";
import type { ReliableChannel } from "hearsay";
import { REPORT_INTERVAL_MS } from "hearsay/kernel";
import type { ProgramNode } from "./program-node.ts";

/** Emits a `trouble`, and a warning of the process: no program listens to a node that an adapter has made. */
export function reportTrouble({ node }: ProgramNode, error: HearsayError): void {
  node.dispatchEvent({ type: "trouble", error });
  process.emitWarning(error);
}

/** Makes the `catch` for messages that a framework does not wait for. */
export function unsentReporter(program: ProgramNode, adapter: string): (cause: unknown) => void {
  const reportedAt = new Map<string, number>();
  return (cause) => {
    const { code, message } = cause as HearsayError;
    const now = program.platform.now();
    if (now - (reportedAt.get(code) ?? -Infinity) < REPORT_INTERVAL_MS) return;
    reportedAt.set(code, now);
    const text = `the adapter "${adapter}" could not send a message: ${message}`;
    reportTrouble(program, new HearsayError(code, text, { cause }));
  };
}

/**
 * Emits a `trouble` event if an instance is gone before it has confirmed all messages. An instance that has closed its adapter serves
 * no clients or services, so the messages that cross its close are no loss.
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
