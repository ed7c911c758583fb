/**
 * Host names in `--bind` and `--advertise`. Members announce IP addresses, so a name is resolved once, at the start, as Serf does.
 * @module
 */
import { isIP } from "node:net";
import { CommandError } from "@hearsay/terminal";
import { splitHostPort } from "hearsay/kernel";
import type { AgentSettings } from "./agent-settings.ts";
import { formatHostPort } from "./host-port.ts";

/** The IP addresses of a name; rejects with the system's error. */
export type HostLookup = (name: string) => Promise<readonly string[]>;

/** Its last part has a letter, unlike that of a wrong IP address. */
const HOST_NAME = /^(?:[\w-]+\.)*(?!\d+\.?$)[\w-]+\.?$/u;

export function isHostName(host: string): boolean {
  return isIP(host) === 0 && HOST_NAME.test(host);
}

/**
 * The settings with IP addresses in place of host names. Anything else stays, for the checks of the node.
 * @throws CommandError, because a name server may answer at the next start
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

/** IPv4 goes first, as in Serf: both agents must announce the same address. */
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
