/**
 * Host names in `--bind` and `--advertise`. Members announce IP addresses, so a name is resolved
 * once, at the start, as Serf does.
 * @module
 */
import { isIP } from "node:net";
import { CommandError } from "@hearsay/terminal";
import { splitHostPort } from "hearsay/internal";
import type { AgentSettings } from "./agent-settings.ts";
import { formatHostPort } from "./host-port.ts";

/** Resolves a host name to its IP addresses, or rejects with the system's error. */
export type HostLookup = (name: string) => Promise<readonly string[]>;

/**
 * The last label must not be all digits, so that a malformed IP address is not taken for a host
 * name.
 */
const HOST_NAME = /^(?:[\w-]+\.)*(?!\d+\.?$)[\w-]+\.?$/u;

export function isHostName(host: string): boolean {
  return isIP(host) === 0 && HOST_NAME.test(host);
}

/**
 * Returns the settings with host names replaced by IP addresses. Other values are left for the node
 * to validate.
 * @throws CommandError rather than UsageError, because the name server may answer at the next start
 */
export async function withAddresses(
  settings: AgentSettings,
  lookup: HostLookup = systemLookup,
): Promise<AgentSettings> {
  const { host, port } = settings.bind;
  const bind = { host: isHostName(host) ? await addressOf("--bind", host, lookup) : host, port };
  const named = splitHostPort(settings.advertise ?? "");
  if (named?.port === undefined || !isHostName(named.host)) return { ...settings, bind };
  const announced = await addressOf("--advertise", named.host, lookup);
  return { ...settings, bind, advertise: formatHostPort({ host: announced, port: named.port }) };
}

/**
 * Prefers IPv4, as Serf does, because this agent must announce the same address as Serf's agent
 * would.
 */
async function addressOf(flag: string, name: string, lookup: HostLookup): Promise<string> {
  let why = "no address";
  try {
    const addresses = await lookup(name);
    const address = addresses.find((one) => isIP(one) === 4) ?? addresses[0];
    if (address !== undefined) return address;
  } catch (error) {
    why = (error as NodeJS.ErrnoException).code ?? String(error);
  }
  const remedy = "check the name and this machine's DNS settings, or give an IP address";
  throw new CommandError(`${flag}: the name ${name} did not resolve (${why}); ${remedy}`);
}

async function systemLookup(name: string): Promise<readonly string[]> {
  const { lookup } = await import("node:dns/promises");
  return (await lookup(name, { all: true })).map(({ address }) => address);
}
