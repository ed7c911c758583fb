/**
 * What a node reports as `trouble` when a map or a counter may lose data.
 * @module
 */
import { HearsayError } from "../../kernel/index.ts";
import { adviceFor, readStoreName } from "../../replication/index.ts";
import type { Shortage } from "../../replication/index.ts";

export function fullError(store: string, shortage?: Shortage): HearsayError {
  if (shortage !== undefined) {
    const { option, limit, used } = shortage;
    const message = `map ${shownName(store)} is incomplete on this node, which has no room for the writes of others: expected at most twice ${option} (${limit} bytes), got ${used} and more. ${adviceFor(shortage)}`;
    return new HearsayError("ERR_QUEUE_FULL", message, { option, received: used });
  }
  const message = `map ${shownName(store)} has twice as many keys as maps.limits.maxEntries allows: this node takes no new ones of others until some are deleted`;
  return new HearsayError("ERR_QUEUE_FULL", message, { option: "limits.maxEntries" });
}

export function separatedError(store: string, addedAgain: number): HearsayError {
  const what = `counter ${shownName(store)}: this node or its snapshot was separated from the others for so long that they have folded its sums`;
  const kept = addedAgain === 0 ? "" : ` It has added its own ${addedAgain} of that time again.`;
  const message = `${what}.${kept} Additions that only one side has seen may be lost: check the value`;
  return new HearsayError("ERR_SEPARATED", message);
}

export function unconfirmedError(store: string, keys: number): HearsayError {
  const what = `${JSON.stringify(shownName(store))} (keys: ${keys})`;
  const message = `this node closes a map, and no other has confirmed its latest writes to ${what}: write with { copies: 1 } to be sure`;
  return new HearsayError("ERR_TIMEOUT", message);
}

export function noSuccessorError(store: string): HearsayError {
  const message = `this node closes ${JSON.stringify(shownName(store))}, and no other holder has confirmed that it has all of it: keys may be lost`;
  return new HearsayError("ERR_TIMEOUT", message);
}

/** What a node that ends has cut short: of maps with unconfirmed writes, and of others without a successor. */
export function unconfirmedParts(written: readonly string[], whole: readonly string[]): string[] {
  const others = whole.filter((name) => !written.includes(name));
  return [
    ...written.map((name) => `the latest writes to ${JSON.stringify(name)}`),
    ...others.map((name) => `the hand-over of ${JSON.stringify(name)}`),
  ];
}

export function partialError(store: string, lostRows: number): HearsayError {
  const message = `${JSON.stringify(shownName(store))} is ready without about ${lostRows} keys: their holder was lost during the first copy`;
  return new HearsayError("ERR_SEPARATED", message);
}

/** The name that the application has given a store. */
export function shownName(store: string): string {
  return readStoreName(store)?.name ?? store;
}
