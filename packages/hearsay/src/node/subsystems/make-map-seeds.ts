/**
 * Connects the maps to the seed list of the agreement protocol, so that maps and rings share one
 * wait and one schedule of calls.
 * @module
 */
import type { MapSeeds } from "../../cluster/maps/api/seed-calls.ts";
import type { AgreementCommand } from "../../coordination/agreement/protocol/index.ts";
import type { Readiness } from "../../gossip/bootstrap/api/readiness.ts";
import type { Clock } from "../../runtime/host/clock.ts";
import type { NodeSubsystemHost } from "../running/running-node.ts";

/** With discovery, the node itself becomes ready only after the wait, so its maps do not wait. */
export function makeMapSeeds(
  host: NodeSubsystemHost,
  clock: Clock,
  readiness: Pick<Readiness, "by">,
  source: "discovery" | "seeds" | "none",
): MapSeeds {
  const isOwnSeed = (): boolean => {
    const { agreement, machine } = host.need();
    // The only seed may have reached itself under an address that it does not advertise. A node
    // without seeds may be the seed of others, until its program joins it to one of them.
    const mayBeSeed = source === "seeds" || (source === "none" && !agreement.seeds.hasAddresses);
    return agreement.seeds.has(machine.address) || (mayBeSeed && readiness.by === "first");
  };
  return {
    awaitsCall: () =>
      source !== "discovery" &&
      host.running?.agreement.seeds.mapsAwaitCall(readiness.by === "joined", clock.now()) ===
        true &&
      isOwnSeed(),
    callerName: () =>
      host.running?.agreement.seeds.hasAddresses === true && !isOwnSeed()
        ? host.running.membership.local.name
        : undefined,
    isSeed: (member) => host.need().agreement.isSeed(member),
    setCalling: (isCalling) => {
      const { driver, agreement } = host.need();
      driver.command(agreement.name, { type: "callForMaps", isCalling } satisfies AgreementCommand);
    },
  };
}
