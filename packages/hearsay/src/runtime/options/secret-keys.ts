/**
 * Restricts the key commands on a node whose keys are derived from a secret.
 *
 * The node derives its keys again at each start. After a restart, an installed key would be gone,
 * which would lock the node out, and a removed key would be accepted again. The set of keys
 * therefore must not change.
 * @see docs/guides/security.md
 * @module
 */
import { encodeBase64, parseKey } from "../../core/codec/index.ts";
import type { KeyInput, Keyring } from "../../core/codec/index.ts";
import { HearsayError } from "../../core/kernel/index.ts";

/**
 * This message must stay within 200 bytes, so that the response to a key query contains all of it.
 */
const REFUSAL =
  'the keys come from the secret, so a restart would undo this change. Change the secret instead (HEARSAY_SECRET or the option secret): deploy "new,old" everywhere, then "new"';

/**
 * Allows a key command only if it leaves the set of keys unchanged.
 * @throws HearsayError `ERR_KEY`
 */
export function checkKeysOfSecret(
  keyring: Keyring,
  action: "install" | "use" | "remove",
  key: KeyInput,
): void {
  const wanted = encodeBase64(parseKey(key));
  const isInstalled = keyring.secrets().some((one) => encodeBase64(one) === wanted);
  if (isInstalled !== (action === "remove")) return;
  throw new HearsayError("ERR_KEY", REFUSAL, { option: "secret" });
}
