/**
 * Warns about a node that is open to the network although the deployment has provided a secret.
 * @module
 */
import { addressHost } from "../core/kernel/index.ts";
import type { Address } from "../core/kernel/index.ts";
import type { UnencryptedNode } from "../api/index.ts";
import { isLoopback } from "./auto/network.ts";
import { toAddress } from "./socket-address.ts";
import { visibleInterfaces } from "./probes.ts";

const VARIABLES = ["HEARSAY_SECRET", "HEARSAY_SECRET_FILE"];

export function warnOfUnusedSecret({ name, bound, hasOwnTransport }: UnencryptedNode): void {
  const variable = VARIABLES.find((one) => process.env[one]);
  if (variable === undefined || isLoopback(bound)) return;
  // The program's transport may be a network in memory, whose addresses are made up.
  if (hasOwnTransport && !isOnThisMachine(bound)) return;
  const problem = `the node ${JSON.stringify(name)} listens on ${bound} without encryption although ${variable} is set, so any process that reaches the port can join`;
  const detail = [
    `A node with a \`name\` and no \`discovery\` does not read ${variable}.`,
    "If the name was meant for an adapter, pass it in the second argument: (undefined, { name }).",
  ].join(" ");
  const fix = `Pass the secret as the option \`secret\`, or bind to 127.0.0.1`;
  process.emitWarning(`${problem}. ${fix}. ${detail}`, {
    type: "HearsayWarning",
    code: "HEARSAY_SECRET_UNUSED",
  });
}

function isOnThisMachine(bound: Address): boolean {
  const own = Object.values(visibleInterfaces()).flatMap((infos = []) => infos);
  return ["0.0.0.0", "::", ...own.map(({ address }) => address)].some((ip) => {
    const address = toAddress(ip, 0);
    return address !== undefined && addressHost(address) === addressHost(bound);
  });
}
