/**
 * The state and services that the parts of a running gossip node share.
 * @module
 */
import { later, waitFor } from "../../../core/kernel/index.ts";
import type { AbortSignalLike, Address } from "../../../core/kernel/index.ts";
import type { ReliableCommand } from "../../reliable-broadcast/index.ts";
import type { OwnAddress } from "../../bootstrap/api/own-address.ts";
import type { Inquired } from "../../peer-finder/index.ts";
import type { Troubles } from "../../../runtime/events/troubles.ts";
import type { Ports } from "../../../runtime/host/clock.ts";
import type { MachineDriver } from "../../../runtime/driver/driver.ts";
import type { GossipMachine } from "./gossip-machine.ts";
import type { CheckedGossipOptions } from "./gossip-options.ts";

export interface RunningGossip extends GossipMachine {
  readonly options: CheckedGossipOptions & Pick<OwnAddress, "checkList">;
  readonly ports: Ports;
  readonly driver: MachineDriver;
  readonly troubles: Troubles;
  /** A signal that is aborted when the node stops. */
  readonly signal: AbortSignalLike;
  /** Asks the node at an address for its identity. It never rejects. */
  readonly inquire: (
    to: Address,
    tenant?: "inquiries" | "memberNodes",
  ) => Promise<Inquired["result"]>;
}

/** Waits for `ms` milliseconds. Rejects if the node stops first. */
export function pause({ ports: { clock }, signal }: RunningGossip, ms: number): Promise<void> {
  return waitFor<void>(({ resolve }) => clock.wake(later(clock.now(), ms), resolve), { signal });
}

export function commandBroadcast(
  { driver, broadcast }: RunningGossip,
  command: ReliableCommand,
): void {
  driver.command(broadcast.name, command);
}
