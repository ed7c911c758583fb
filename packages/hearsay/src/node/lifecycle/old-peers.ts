/**
 * Reports peers that run hearsay before 0.5, and halts the startup of a node that encounters such a
 * peer.
 * @module
 */
import { listed } from "../../coordination/agreement/protocol/index.ts";
import { HearsayError } from "../../core/kernel/index.ts";
import type { Discovery } from "../../core/kernel/index.ts";
import type { Readiness } from "../../gossip/bootstrap/api/readiness.ts";
import { UPGRADE_PATH } from "../../gossip/swim/index.ts";
import type { MembershipCommand, OldPeersChanged } from "../../gossip/swim/index.ts";
import type { Troubles } from "../../runtime/events/troubles.ts";
import type { RunningNode } from "../running/running-node.ts";

export function onOldPeers(
  { names }: OldPeersChanged,
  { driver, membership, seeds }: RunningNode,
  readiness: Readiness,
  troubles: Troubles,
  discovery: Discovery | undefined,
): void {
  const isKnown = readiness.isHeld;
  readiness.setOldPeers(names.length > 0);
  if (isKnown || names.length === 0) return;
  const { isStartHalted } = readiness;
  if (isStartHalted) {
    // If discovery keeps listing this node, it must stay a member, because old nodes do not
    // bootstrap a ring while discovery lists an instance that is not a member.
    const staysListed = discovery?.listsAll === true && discovery.withdraw === undefined;
    const command: MembershipCommand = { type: "haltStart", leaves: !staysListed };
    driver.command(membership.name, command);
    if (seeds.withdraw === undefined) seeds.stop();
    else void seeds.withdraw();
  }
  // One state exchange can list many old peers, but this event names only the first of them.
  const received = [...new Set([...names, ...membership.oldPeers])].toSorted();
  const consequence = isStartHalted
    ? "This node will not become ready: restart it after the upgrade"
    : "While they run, this node's jobs, locks, ticks, map updates and rings with a policy are stopped";
  const message = `refused peers that run a hearsay version before 0.5: ${listed(received)}. ${UPGRADE_PATH}. ${consequence}. See docs/upgrading.md`;
  const describe = (): HearsayError => new HearsayError("ERR_OLD_VERSION", message, { received });
  troubles.reportThrottled("old peers", describe);
  troubles.warnIfUnheard(describe, "ERR_OLD_VERSION");
}
