/**
 * Builds the alive claim of a member locally.
 * @module
 */
import { addressParts } from "../../kernel/index.ts";
import type { Address, Incarnation } from "../../kernel/index.ts";
import { OWN_VERSIONS } from "../versions.ts";
import type { Alive } from "../wire.ts";
import { NO_META } from "./member.ts";

/** An alive claim without metadata. */
export function aliveClaimAt(
  name: string,
  address: Address,
  incarnation: Incarnation,
  versions: Uint8Array = OWN_VERSIONS,
): Alive {
  const { ip: addr, port } = addressParts(address);
  return { type: "alive", incarnation, node: name, addr, port, meta: NO_META, versions };
}
