/**
 * Connects a running node with its seeds, or with its `discovery`.
 * @module
 */
import type { Address, HearsayError } from "../../kernel/index.ts";
import type { MembershipCommand } from "../../membership/index.ts";
import type { StateCommand } from "../../state/index.ts";
import { BootstrapRunner } from "../discovery/bootstrap-runner.ts";
import type { ReadyBy } from "../events/node-events.ts";
import type { Ports } from "../host/clock.ts";
import type { Driver } from "../host/driver.ts";
import { DEFAULT_PORT } from "../options/node-options.ts";
import type { CheckedNodeOptions } from "../options/resolve-options.ts";
import type { MadeNode } from "./make-node.ts";
import { knowsOthers, Seeds } from "./seeds.ts";
import type { JoinResult, SeedSource } from "./seeds.ts";

/** What joining needs of the `Lifecycle`. */
export interface JoiningHost {
  /** Exchanges state with these addresses. */
  exchange(addresses: readonly Address[]): Promise<JoinResult>;
  /** An attempt to join has ended. */
  tried(): void;
  ready(by: ReadyBy): void;
  /** No seed has answered; they are tried again after `retryMs`. */
  unanswered(failed: JoinResult["failed"], retryMs: number): void;
  /** A trouble that may go on; `key` identifies it. */
  trouble(key: string, error: HearsayError): void;
}

interface JoiningNode extends Pick<MadeNode, "membership" | "exchange"> {
  readonly address: Address;
  readonly driver: Driver;
}

export function seedSourceOf(
  options: Omit<CheckedNodeOptions, "metadataCodec">,
  { clock, resolver, rng }: Ports,
  { address, driver, membership, exchange }: JoiningNode,
  host: JoiningHost,
): SeedSource {
  const commandMembership = (command: MembershipCommand): void => {
    driver.command(membership.name, command);
  };
  // State is gossiped to seeds as well, at times.
  const setStateSeeds = (addresses: readonly Address[]): void => {
    const command: StateCommand = { type: "seeds", addresses };
    if (exchange !== undefined) driver.command(exchange.name, command);
  };
  const ask = (addresses: readonly Address[]): void => {
    setStateSeeds(addresses);
    commandMembership({ type: "askSeeds", addresses });
  };
  const { name, cluster, discovery, seeds, bind, aloneAfterMs, seedRetryMs, logger } = options;
  const shared = { clock, resolver, rng, ask };
  if (discovery !== undefined) {
    return new BootstrapRunner({
      ...shared,
      provider: discovery,
      self: { name, cluster, address },
      defaultPort: bind.port || DEFAULT_PORT,
      aloneAfterMs,
      members: () => membership.livingPeers(),
      join: (addresses) => host.exchange(addresses),
      tried: () => host.tried(),
      ready: (by) => {
        if (by !== "alone") commandMembership({ type: "formed" });
        host.ready(by);
      },
      trouble: (key, error) => host.trouble(`discovery ${key}`, error),
    });
  }
  const hasOthers = (): boolean => knowsOthers(membership);
  return new Seeds({
    ...shared,
    seeds,
    retryMs: seedRetryMs,
    logger,
    unanswered: (failed, retryMs) => host.unanswered(failed, retryMs),
    hasOthers,
    isFirst: () => host.ready("first"),
    self: address,
    join: async (addresses) => {
      setStateSeeds(addresses);
      const result = await host.exchange(addresses);
      if (result.contacted.length > 0 && hasOthers()) host.ready("joined");
      return result;
    },
  });
}
