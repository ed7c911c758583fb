/**
 * Reports that two nodes have the same name.
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import type { ConflictEvent } from "../../gossip/swim/index.ts";
import type { Troubles } from "../../runtime/events/troubles.ts";

export function reportConflict(troubles: Troubles, { member, claimed }: ConflictEvent): void {
  const { name, address } = member;
  troubles.reportThrottled(`conflict ${name}`, () => {
    const remedy = "Restart one of them with a different name";
    const message = `two nodes have the name ${name}: one at ${address}, one at ${claimed}. ${remedy}`;
    return new HearsayError("ERR_NAME_TAKEN", message, { received: name });
  });
}
