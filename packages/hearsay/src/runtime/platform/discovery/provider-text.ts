/**
 * Parses the string form of discovery providers, for `HEARSAY_DISCOVERY`, the option `discovery`
 * and the agent's flag.
 * @module
 */
import { optionError } from "../../../core/kernel/index.ts";
import type { Discovery } from "../../../core/kernel/index.ts";
import { providerOf } from "../../options/discovery-options.ts";
import { dnsDiscovery, splitDnsTarget } from "./dns.ts";
import { fileDiscovery } from "./file.ts";
import { kubernetesDiscovery } from "./kubernetes.ts";

const EXPECTED =
  "dns:NAME[:PORT], srv:NAME, file:PATH, kubernetes[:SELECTOR] or list:HOST[:PORT],…";

/**
 * Parses every provider except `auto` and `local`, which depend on the program.
 * @param option the name of the option in error messages
 * @param others the other values that the caller accepts, for error messages
 * @throws HearsayError `ERR_OPTION`
 */
export function providerFromText(
  text: string,
  option: string,
  others = "auto, local, ",
): Discovery {
  const [, kind, rest] = /^([a-z]+)(?::(.+))?$/u.exec(text) ?? [];
  if (kind === "kubernetes") return kubernetesDiscovery({ selector: rest });
  if (rest !== undefined) {
    if (kind === "dns" || kind === "srv") {
      const srv = kind === "srv";
      // The provider's own error would name its parameter instead of the user's option.
      splitDnsTarget(rest, srv, option);
      return dnsDiscovery(rest, { srv });
    }
    if (kind === "file") return fileDiscovery(rest);
    if (kind === "list") return providerOf(rest.trim().split(/[\s,]+/u), option);
  }
  // Hide the credentials, in case the value is a connection string with a password.
  throw optionError(option, others + EXPECTED, text.replace(/\/\/.*@/su, "//…@"));
}
