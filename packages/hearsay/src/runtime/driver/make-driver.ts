/**
 * Creates the driver of a node, with the same label and encryption for datagrams and streams.
 * @module
 */
import { StreamEnvelope } from "../../core/codec/index.ts";
import type { OwnMessageDropped } from "../../core/composition/index.ts";
import type { NodeEvent } from "../../core/kernel/index.ts";
import type { AddressGuard } from "../discovery/address-guard.ts";
import type { Troubles } from "../events/troubles.ts";
import { detached } from "../host/clock.ts";
import type { Ports } from "../host/clock.ts";
import { MachineDriver } from "./driver.ts";
import type { NodeWire } from "./node-wire.ts";
import { reportDropped, reportRefusal, reportStoreClock } from "./reports.ts";
import type { CheckedNetworkOptions } from "../options/network-options.ts";

export function makeDriver(
  {
    bind,
    transport,
    tcpOnly,
    wire,
  }: Pick<CheckedNetworkOptions, "bind" | "transport" | "tcpOnly" | "wire">,
  ports: Ports,
  { envelope, sealing }: NodeWire,
  troubles: Troubles,
  guard: AddressGuard,
  onEvent: (event: NodeEvent) => void,
): MachineDriver {
  const { clock, rng } = ports;
  const driver = new MachineDriver({
    transport: transport ?? guard.protect(ports.transport(bind.host, bind.port, tcpOnly)),
    clock,
    rng,
    envelope,
    streams: new StreamEnvelope(wire.label, sealing),
    allows: wire.allows,
    onEvent: (event) => {
      reportStoreClock(troubles, event);
      if (event.type === "ownMessageDropped") reportDropped(troubles, event as OwnMessageDropped);
      else onEvent(event);
    },
    onTrouble: (error) => detached(clock, () => troubles.reportFromDriver(error)),
    onRefused: (reason, from) => reportRefusal(troubles, reason, from),
  });
  driver.observe(ports.observer);
  return driver;
}
