/**
 * One sentence about how a node is set up.
 * @module
 */
import type { Address } from "../../kernel/index.ts";
import type { CheckedNodeOptions } from "../options/resolve-options.ts";

/** @param reason why the host has chosen the node's `discovery` */
export function describeNode(
  {
    name,
    seeds,
    discovery,
    wire,
  }: Pick<CheckedNodeOptions, "name" | "seeds" | "discovery" | "wire">,
  address: Address | undefined,
  reason: string | undefined,
): string {
  const where = address === undefined ? "is not running" : `is at ${address}`;
  const secrecy = wire.encryption?.verifyOutgoing === true ? "encrypts" : "does not encrypt";
  let finding = seeds.length > 0 ? `joins the seeds ${seeds.join(", ")}` : "waits to be joined";
  if (discovery !== undefined) finding = `finds others by ${discovery.name}`;
  return `${name} ${where}, ${secrecy}, and ${finding}${reason === undefined ? "" : `, because ${reason}`}.`;
}
