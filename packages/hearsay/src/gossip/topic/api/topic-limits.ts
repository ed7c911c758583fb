/**
 * The limits of topics, which `createNode` and `createGossip` share.
 * @module
 */
import { HearsayError } from "../../../core/kernel/index.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";

/**
 * The number of published messages that are waiting for links. Further messages are refused with
 * `ERR_QUEUE_FULL`. Only a program that does not await `publish` reaches this limit.
 */
const MAX_WAITING_PUBLICATIONS = 65_536;
/**
 * The total size in bytes of the published messages that are waiting for links. Further messages
 * are refused with `ERR_QUEUE_FULL`.
 */
const MAX_WAITING_BYTES: number = 64 << 20;
/**
 * The number of open topics of a node. Further topics are refused with `ERR_QUEUE_FULL`. The limit
 * allows one topic for each user of a large server.
 */
export const MAX_TOPICS = 131_072;
/** @throws HearsayError `ERR_QUEUE_FULL` if no further topic can be opened */
export function checkTopicCount(open: number, calls: Calls): void {
  if (open >= MAX_TOPICS) {
    const message = `${MAX_TOPICS} topics are already open: close those that are no longer used`;
    throw calls.refused(new HearsayError("ERR_QUEUE_FULL", message));
  }
}

/** Returns an error if a message does not fit into the queue. `bytes` includes that message. */
export function publicationOverflow(waiting: number, bytes: number): HearsayError | undefined {
  if (waiting < MAX_WAITING_PUBLICATIONS && bytes <= MAX_WAITING_BYTES) return undefined;
  const message = `${waiting} messages are already waiting to be sent: await publish()`;
  return new HearsayError("ERR_QUEUE_FULL", message);
}
