/**
 * What a running node reports about its address and about unknown peers.
 * @module
 */
import { describeRefusal } from "./refusal-reasons.ts";
import type { OwnMessageDropped } from "../../core/composition/index.ts";
import { HearsayError, splitHostPort } from "../../core/kernel/index.ts";
import type { Address, NodeEvent } from "../../core/kernel/index.ts";
import type { Troubles } from "../events/troubles.ts";
import type { Logger, Ports } from "../host/clock.ts";
import type { CheckedNetworkOptions } from "../options/network-options.ts";

/** @throws HearsayError `ERR_KEY` if the host requires a secret at this address */
export function checkBound(
  { transport, wire }: Pick<CheckedNetworkOptions, "transport" | "wire">,
  ports: Ports,
  bound: Address,
): void {
  if (wire.encryption !== undefined || wire.refusesSecret === true) return;
  ports.onUnencrypted?.({ bound, transport });
}

export function reportStart(
  { advertise, logger }: Pick<CheckedNetworkOptions, "advertise" | "logger">,
  ports: Ports,
  { name, address }: { readonly name: string; readonly address: Address },
  bound: Address,
): void {
  logger.info({ name, bound, address }, "node started");
  const isChosen = advertise === undefined && address !== bound;
  if (isChosen) logChosenAddress(logger, ports, bound, address);
}

/**
 * Logs an automatically chosen address, because it may be the wrong one, in which case the other
 * members lose contact with this node repeatedly.
 */
export function logChosenAddress(
  logger: Logger,
  ports: Ports,
  bound: Address,
  address: Address,
): void {
  const others = ports.otherAddresses?.(bound) ?? [];
  const message = "chose the address to advertise; set `advertise` to override it";
  logger.info({ address, others }, message);
}

/**
 * Reports a sender with a different key or label, because it may be a misconfigured member, and it
 * gets no response.
 */
export function reportRefusal(troubles: Troubles, reason: string, from: Address): void {
  const described = describeRefusal(reason);
  if (described === undefined) return;
  const host = splitHostPort(from)?.host ?? from;
  troubles.reportThrottled(`${reason} ${host}`, () => {
    const message = `rejected traffic from ${host}: ${described.why}. ${described.remedy}`;
    return new HearsayError("ERR_STRANGER", message, { received: host });
  });
}

export function reportDropped(
  troubles: Troubles,
  { tenant, from, path, why }: OwnMessageDropped,
): void {
  const describe = (): HearsayError => {
    const message = `the protocol "${tenant}" dropped a message from ${from}: ${path}: ${why}. Validate the value before you send it, or change the field on every node`;
    return Object.assign(new HearsayError("ERR_DECODE", message), { reason: "malformed" });
  };
  troubles.reportLoss(`dropped ${tenant}`, describe);
  troubles.warnIfUnheard(describe, `dropped ${tenant}`);
}

/** The events with which a program's own `AntiEntropy` reports a wrong clock. */
type StoreClockEvent =
  | { readonly type: "storeClockOff"; readonly offMs: number }
  | { readonly type: "storeFromFuture"; readonly store: string; readonly origin: string };

/** Reports the event as `ERR_CLOCK`, if it is a `StoreClockEvent`. */
export function reportStoreClock(troubles: Troubles, outer: NodeEvent): void {
  const event = (
    outer.type === "tenant" && "event" in outer ? outer.event : outer
  ) as StoreClockEvent;
  if (event.type === "storeClockOff") {
    const { offMs } = event;
    const offset = `${Math.round(Math.abs(offMs) / 1000)} s ${offMs > 0 ? "ahead of" : "behind"}`;
    const message = `this machine's clock is ${offset} the time of its stores, which they keep unless most replicas agree with the clock. Synchronize the clocks`;
    troubles.report(new HearsayError("ERR_CLOCK", message, { received: offMs }));
  } else if (event.type === "storeFromFuture") {
    const message = `store ${JSON.stringify(event.store)} refuses a write of ${JSON.stringify(event.origin)} until its time has come: that node's clock is or was ahead, or this one is behind. Synchronize the clocks`;
    troubles.report(new HearsayError("ERR_CLOCK", message));
  }
}
