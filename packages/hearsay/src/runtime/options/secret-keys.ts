/**
 * Key commands on a node whose keys are derived from a secret.
 *
 * The node derives its keys again at each start. After a restart, an installed key would be gone and
 * the node locked out, and a removed key would be accepted again. So the set of keys cannot change.
 * @see docs/guides/security.md
 * @module
 */
import { encodeBase64, parseKey } from "../../core/codec/index.ts";
import type { KeyInput, Keyring } from "../../core/codec/index.ts";
import { HearsayError } from "../../core/kernel/index.ts";

/** At most 200 bytes, so that an answer to a key query contains all of it. */
const REFUSAL =
  'the keys come from the secret, so a restart would undo this change. Change the secret instead (HEARSAY_SECRET or the option secret): deploy "new,old" everywhere, then "new"';

/**
 * Lets a command pass only if the node keeps the same set of keys.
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
