/**
 * Whether a state exchange has reached the intended node, because addresses are reused.
 *
 *     a join           is meant for any node at that address
 *     a regular one    is meant for one member: both states must contain that member
 *
 * So two clusters never become one because an address was reused.
 * @module
 */
import { addressPort, formatAddress } from "../../kernel/index.ts";
import type { Address } from "../../kernel/index.ts";
import type { Member } from "../members/member.ts";
import type { PushNodeState } from "../wire.ts";
import type { CheckedExchange } from "./push-pull-session.ts";
import type { ExchangeFailure } from "./state-check.ts";

export interface AddresseeNeeds {
  readonly self: Pick<Member, "name" | "address">;
  /** The member at this address, if we know one. */
  at(address: Address): Pick<Member, "name" | "address"> | undefined;
}

/** A failure if the state of the other side does not contain the intended member. */
export function checkAddressee(
  rows: readonly PushNodeState[],
  { role, address, isJoin }: CheckedExchange,
  { self, at }: AddresseeNeeds,
): ExchangeFailure | undefined {
  if (isJoin) return undefined;
  const meant = role === "accepted" ? self : at(address);
  // The dialed member may be forgotten meanwhile.
  if (meant === undefined || rows.some((row) => names(row, meant))) return undefined;
  return { reason: "otherCluster" };
}

function names(row: PushNodeState, { name, address }: Pick<Member, "name" | "address">): boolean {
  if (row.name !== name) return false;
  const port = row.port === 0 ? addressPort(address) : row.port;
  return formatAddress(row.addr, port) === address;
}
