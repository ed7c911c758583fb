/**
 * Lists the ports that an agent would open, and checks for problems without opening them.
 * @module
 */
import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import { CommandError, UsageError } from "@hearsay/terminal";
import { parseIp } from "hearsay/internal";
import type { AgentSettings } from "../configuration/agent-settings.ts";
import { isHostName } from "../configuration/host-names.ts";
import { formatHostPort, isLoopback } from "../configuration/host-port.ts";
import type { HostPort } from "../configuration/host-port.ts";
import type { Credentials } from "./credentials.ts";

export interface PlannedPort {
  readonly flag: string;
  readonly protocols: "UDP and TCP" | "TCP" | "UDP";
  readonly at: HostPort;
  readonly purpose: string;
  /** Whether the agent falls back to a free port if this port is in use. */
  readonly mayMove?: boolean;
}

/** @param mayMove whether the HTTP API falls back to a free port if its port is in use */
export function plannedPorts(
  settings: AgentSettings,
  { encryption, token, appToken, readToken, isTokenGenerated }: Credentials,
  mayMove: boolean,
): PlannedPort[] {
  const { bind, tcpOnly, http, httpToken, httpTokenFile, rpcAddr, rpcAuth, discover } = settings;
  const hasOwnToken = isTokenGenerated || (httpToken ?? httpTokenFile) !== undefined;
  const key = hasOwnToken ? "its token" : "the key of the RPC";
  const others = [
    ...(appToken === undefined ? [] : ["; the application token reaches data, messages and locks"]),
    ...(readToken === undefined ? [] : ["; the read-only token changes nothing"]),
  ];
  const ports: PlannedPort[] = [
    {
      flag: "--bind",
      protocols: tcpOnly ? "TCP" : "UDP and TCP",
      at: bind,
      purpose: `gossip, ${encryption}`,
    },
    {
      flag: "--http",
      protocols: "TCP",
      at: http,
      purpose: `HTTP API and dashboard, needs ${token === undefined ? "no key" : key}${others.join("")}`,
      mayMove,
    },
  ];
  if (rpcAddr !== undefined) {
    const purpose = `Serf's RPC, needs ${rpcAuth === undefined ? "no" : "its"} key`;
    ports.push({ flag: "--rpc-addr", protocols: "TCP", at: rpcAddr, purpose });
  }
  if (discover !== undefined) {
    const any = (port: number) =>
      ({ flag: "--discover", protocols: "UDP", at: { host: "0.0.0.0", port } }) as const;
    ports.push(
      { ...any(5353), purpose: "multicast DNS, answers without a key" },
      { ...any(0), purpose: "multicast DNS, questions" },
    );
  }
  return ports;
}

/** Returns remarks on the details of a port that are decided only when the agent starts. */
export function portRemarks({ at, mayMove }: PlannedPort): string[] {
  return [
    ...(isHostName(at.host) ? ["the name is resolved at the start"] : []),
    ...(at.host === "::" ? ["IPv6 and IPv4"] : []),
    ...(at.port === 0 ? ["any free port"] : []),
    ...(mayMove === true ? ["a free port if this one is in use"] : []),
  ];
}

/** @throws CommandError, UsageError, as the start would */
export function checkPorts(
  ports: readonly PlannedPort[],
  { discoverInterface }: AgentSettings,
): void {
  // A sandbox may forbid listing the network interfaces, so they are listed only if an address
  // requires it.
  const own = (): string[] =>
    Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address));
  // The HTTP API opens its port first, so `mayMove` does not resolve a conflict with the agent's
  // other ports.
  const listening = ports.filter(({ protocols }) => protocols !== "UDP");
  for (const [i, { flag, at }] of listening.entries()) {
    const isAnywhere = isIP(at.host) === 0 || isWildcard(at.host) || isLoopback(at.host);
    if (!isAnywhere && !own().some((address) => isSameIp(address, at.host))) {
      const remedy = "give one of its addresses, or 0.0.0.0 for all";
      throw new CommandError(`${flag}: this machine has no address ${at.host}; ${remedy}`);
    }
    const other = listening.slice(0, i).find((one) => overlaps(one.at, at));
    if (other !== undefined) {
      const remedy = "use a different port for each";
      throw new CommandError(
        `${flag}: ${other.flag} already uses ${formatHostPort(other.at)}; ${remedy}`,
      );
    }
  }
  if (discoverInterface === undefined) return;
  if (networkInterfaces()[discoverInterface]?.some?.(({ family }) => family === "IPv4") === true)
    return;
  const [rule, got] = [
    "a network interface with an IPv4 address",
    JSON.stringify(discoverInterface),
  ];
  throw new UsageError(`--discover-interface: expected ${rule}, got ${got}`);
}

function overlaps(a: HostPort, b: HostPort): boolean {
  if (a.port !== b.port || a.port === 0) return false;
  const isOneFamily = isIP(a.host) === isIP(b.host);
  return a.host === b.host || (isOneFamily && (isWildcard(a.host) || isWildcard(b.host)));
}

function isWildcard(host: string): boolean {
  return parseIp(host)?.every((byte) => byte === 0) === true;
}

/** An IPv6 address can be written in several ways, and with a zone. */
function isSameIp(a: string, b: string): boolean {
  const [first, second] = [a, b].map((text) => parseIp(text.replace(/%.*/u, ""))?.join());
  return first === second;
}
