/**
 * Finds a secret option inside the value of another option. The agent would start without the
 * secret, and publish it as a tag or a name.
 *
 *     tag:                                        a line that is indented too far
 *       secret: …
 *     --name $EMPTY --secret=…                    a flag that takes the next flag as its value
 *     --name "a --secret …"                       words that a non-breaking space has joined
 *     HEARSAY_TAG="role=web HEARSAY_SECRET=…"     misplaced quotes
 *
 * @module
 */
import { MIN_SECRET_CHARS } from "@hearsay/terminal/redaction";
import type { OptionSpec } from "./options.ts";

const ASSIGNMENT =
  /(?:^|[\s,])["']?(?<name>[\w-]+)(?:["']?\s*[:=]|(?<=--[\w-]+)(?=\s))(?=\s*(?<value>.{0,512}))/gsu;

/** Serf's names for our options. */
const ALIASES: Readonly<Record<string, string>> = { encryptkey: "encrypt", keyringfile: "keyring" };

/** The name of the secret option that `text` sets, as it is spelled there. */
export function misplacedSecret(text: string, options: readonly OptionSpec[]): string | undefined {
  for (const { groups: { name = "", value = "" } = {} } of text.matchAll(ASSIGNMENT)) {
    const plain = name.toLowerCase().replaceAll(/^(?:hearsay|serf)_|[-_]/gu, "");
    const key = Object.hasOwn(ALIASES, plain) ? ALIASES[plain] : plain;
    const option = options.find((one) => one.key.toLowerCase() === key);
    if (option !== undefined && isMeantFor(option, value, options)) return name;
  }
  return undefined;
}

/** Tags such as `database=primary` and `encrypt=true` are legitimate. */
function isMeantFor(option: OptionSpec, value: string, options: readonly OptionSpec[]): boolean {
  if (option.key === "database") return /:\/\/[^\s/]*:\S+@|password=/u.test(value);
  if (option.key === "rpcAuth") return !/^(?:|true|false|yes|no|on|off|0|1)$/iu.test(value);
  if (option.secret === true) return value.length >= MIN_SECRET_CHARS;
  const isFileOfSecret = options.some(({ key, secret }) => secret && `${key}File` === option.key);
  return (isFileOfSecret || option.key === "keyring") && /[./\\]/u.test(value);
}
