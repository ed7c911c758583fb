/**
 * Implements `--discover`: Serf and hearsay agents find each other on a local network by multicast
 * DNS.
 *
 *     who is _serf_NAME._tcp.local?                 ──▶  to all agents on the network
 *     web-1._serf_NAME._tcp.local is 10.0.0.1:7946  ◀──  from each agent of the cluster NAME
 *
 * While Serf's agent is querying, it joins every agent whose response it receives, even an agent of
 * another cluster. Responses are therefore sent by unicast to the requester. Queries are sent from
 * a separate port, because all agents on one machine share the standard port.
 * @see RFC 6762 and 6763
 * @module
 */
import { createHash } from "node:crypto";
import { createSocket } from "node:dgram";
import { isIPv4 } from "node:net";
import { networkInterfaces } from "node:os";
import { UsageError } from "@hearsay/terminal";
import type { HearsayNode, Logger } from "hearsay";
import { addressHost, addressPort } from "hearsay/internal";
import multicastDns from "multicast-dns";

/** Serf's mdnsPollInterval. */
const ASK_EVERY_MS = 60_000;

/**
 * Agents that start at the same time may miss each other's first query, so each agent sends three
 * queries at startup.
 */
const EARLY_ASKS_MS = [0, 1000, 5000];

/**
 * The time to wait for further responses, so that several agents are joined in one call. This is
 * Serf's mdnsQuietInterval.
 */
const QUIET_MS = 100;

/** The TTL that RFC 6762, section 10, recommends. */
const TTL_SECONDS = 120;

/** The group and port of multicast DNS (RFC 6762, section 3). */
const MULTICAST = { address: "224.0.0.251", port: 5353 } as const;

/**
 * The maximum size, in bytes, of one label of a DNS name. The limit comes from RFC 1035, section
 * 2.3.4.
 */
const MAX_LABEL_BYTES = 63;

/**
 * The maximum number of discovered addresses that wait to be joined. Further addresses are dropped.
 * A local network usually has fewer agents.
 */
const MAX_FOUND = 1024;

type Answer = multicastDns.ResponseOutgoingPacket["answers"][number];

type DiscoveredNode = Pick<HearsayNode, "name" | "address" | "join" | "members">;

export interface Discovery {
  close(): void;
}

/**
 * @param device the name of the network interface; if it is undefined, the operating system chooses
 * one
 * @throws UsageError
 */
export function discover(
  cluster: string,
  device: string | undefined,
  node: DiscoveredNode,
  logger: Pick<Logger, "info" | "warn">,
): Discovery {
  const service = `_serf_${cluster}._tcp.local`;
  const own = device === undefined ? {} : { interface: addressOf(device), bind: "0.0.0.0" };
  const dns = multicastDns(own);
  const asking = askingSocket(own.interface);
  const found = new Set<string>();
  let quiet: NodeJS.Timeout | undefined;
  const joinFound = async (): Promise<void> => {
    const known = new Set<string>(node.members().map(({ address }) => address));
    const unknownPeers = [...found].filter((address) => !known.has(address));
    found.clear();
    if (unknownPeers.length === 0) return;
    try {
      const { contacted } = await node.join(unknownPeers);
      logger.info({ addresses: contacted }, "joined agents that --discover has found");
    } catch (error) {
      logger.warn(
        { err: error, addresses: unknownPeers },
        "agents found by --discover refused the join",
      );
    }
  };
  asking.on("response", ({ answers = [], additionals = [] }) => {
    for (const address of addressesOf(service, [...answers, ...additionals])) {
      if (found.size < MAX_FOUND) found.add(address);
    }
    if (found.size === 0) return;
    clearTimeout(quiet);
    quiet = setTimeout(() => void joinFound(), QUIET_MS);
  });
  const records = recordsOf(service, node);
  dns.on("query", ({ questions = [], id }, requester) => {
    const isAsked = questions.some((question) => {
      return records.some(({ name }) => name.toLowerCase() === question.name.toLowerCase());
    });
    if (isAsked) dns.respond({ answers: records, id, questions }, requester);
  });
  const warn = (error: Error): void =>
    logger.warn({ err: error }, "--discover: multicast DNS failed");
  for (const socket of [dns, asking]) socket.on("error", warn).on("warning", warn);
  const ask = (): void => asking.query(service, "PTR", MULTICAST);
  const early = EARLY_ASKS_MS.map((ms) => setTimeout(ask, ms).unref());
  const timer = setInterval(ask, ASK_EVERY_MS).unref();
  return {
    close() {
      for (const one of early) clearTimeout(one);
      clearInterval(timer);
      clearTimeout(quiet);
      dns.destroy();
      asking.destroy();
    },
  };
}

/**
 * @param device the address of the network interface; if it is undefined, the operating system
 * chooses one
 */
function askingSocket(device: string | undefined): multicastDns.MulticastDNS {
  const socket = createSocket("udp4");
  socket.bind(0, () => {
    if (device !== undefined) socket.setMulticastInterface(device);
  });
  return multicastDns({ socket, port: 0, multicast: false });
}

/** The DNS records of this agent. */
function recordsOf(service: string, { name, address }: DiscoveredNode): Answer[] {
  const host = addressHost(address);
  const label = labelOf(name);
  const [instance, target] = [`${label}.${service}`, `${label}.hearsay.local`];
  const of = { ttl: TTL_SECONDS, class: "IN" as const };
  return [
    { ...of, name: service, type: "PTR", data: instance },
    { ...of, name: instance, type: "SRV", data: { target, port: addressPort(address) } },
    { ...of, name: instance, type: "TXT", data: "hearsay" },
    { ...of, name: target, type: isIPv4(host) ? "A" : "AAAA", data: host },
  ];
}

/** Returns a valid DNS label that is unique to the node: its name, or a hash of the name. */
function labelOf(name: string): string {
  if (/^[\w-]+$/u.test(name) && name.length <= MAX_LABEL_BYTES) return name;
  return `node-${createHash("sha256").update(name).digest("hex").slice(0, 16)}`;
}

/** Returns the `host:port` of each agent that has both an SRV record and an address record. */
function addressesOf(service: string, records: readonly Answer[]): string[] {
  return records.flatMap((record) => {
    if (record.type !== "SRV" || !isWithin(service, record.name)) return [];
    const { target, port } = record.data;
    return records.flatMap((other) => {
      if (other.name !== target) return [];
      if (other.type === "A") return [`${other.data}:${port}`];
      return other.type === "AAAA" ? [`[${other.data}]:${port}`] : [];
    });
  });
}

function isWithin(service: string, name: string): boolean {
  return name.toLowerCase().endsWith(`.${service.toLowerCase()}`);
}

/** @throws UsageError */
function addressOf(device: string): string {
  const found = networkInterfaces()[device]?.find(({ family }) => family === "IPv4");
  if (found !== undefined) return found.address;
  const rule = "a network interface with an IPv4 address";
  throw new UsageError(`--discover-interface: expected ${rule}, got ${JSON.stringify(device)}`);
}
