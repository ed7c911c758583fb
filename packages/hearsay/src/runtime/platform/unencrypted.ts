/**
 * Keeps a node that has no secret, no keys and no `secret: false` off the network.
 * @module
 */
import { addressHost, HearsayError } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { MAKE_SECRET } from "../options/secret.ts";
import type { Logger, UnencryptedNode } from "../host/clock.ts";
import { GuardedLogger } from "../host/logger.ts";
import { isLoopback } from "./network.ts";
import { toAddress } from "./socket-address.ts";
import { visibleInterfaces } from "./probes.ts";

const REMEDY = `${MAKE_SECRET}, and give it to all instances as HEARSAY_SECRET or the option \`secret\`. On a network that you trust, or to join a cluster that has no secret, add \`secret: false\``;
const LOOPBACK_HINT = 'add `bind: "127.0.0.1"`';

/**
 * @param why a sentence that says why the node would listen on the network
 * @param localHint the setting that keeps the node on this machine
 */
export function missingSecret(why: string, localHint: string = LOOPBACK_HINT): HearsayError {
  const expected = "a secret, for a node that listens on the network";
  const message = `secret: expected ${expected}, got none. ${why}. ${REMEDY}; for this machine alone, ${localHint}`;
  return new HearsayError("ERR_KEY", message, { option: "secret", expected });
}

/** Warns, because the node may be the first seed of a cluster, which other machines must reach. */
export function warnOfLoopback(bind: string, logger: Logger | undefined): void {
  const code = "HEARSAY_LOOPBACK";
  const message = `the node has no secret, so it listens only on ${bind}, and other machines cannot reach it. ${REMEDY}; for this machine alone, ${LOOPBACK_HINT}`;
  const emit = (): void => process.emitWarning(message, { type: "HearsayWarning", code });
  if (typeof logger?.warn !== "function") return emit();
  const guarded = new GuardedLogger(logger);
  guarded.onFailure = emit;
  guarded.warn({ code }, message);
}

/**
 * Runs before the node reads any input. The address of a custom transport is not known earlier, so
 * such a node cannot get the generated secret.
 * @throws HearsayError `ERR_KEY`
 */
export function checkUnencrypted({ bound, transport }: UnencryptedNode): void {
  if (isLoopback(bound)) {
    // Loopback is the default address of a `MemoryNetwork`.
    if (transport?.isInMemory === true) return;
    const expected = "a secret, for a node with a custom transport";
    const message = `secret: expected ${expected}, got none. Its transport listens on ${bound}, which every user of this machine can reach. ${REMEDY}`;
    throw new HearsayError("ERR_KEY", message, { option: "secret", expected });
  }
  // A custom transport may be an in-memory network, whose addresses are fictitious.
  if (transport !== undefined && !isOnThisMachine(bound)) return;
  throw missingSecret(`Its transport listens on ${bound}`, "remove the option `transport`");
}

function isOnThisMachine(bound: Address): boolean {
  const own = Object.values(visibleInterfaces()).flatMap((infos = []) => infos);
  return ["0.0.0.0", "::", ...own.map(({ address }) => address)].some((ip) => {
    const address = toAddress(ip, 0);
    return address !== undefined && addressHost(address) === addressHost(bound);
  });
}
