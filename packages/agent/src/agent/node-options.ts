/**
 * Converts the settings of an agent to the options of its node.
 * @module
 */
import type { NodeOptions } from "hearsay";
import type { AgentConfig, AgentSettings } from "../configuration/agent-settings.ts";
import { formatHostPort, isLoopback } from "../configuration/host-port.ts";
import { matchPattern } from "../serf/match-pattern.ts";
import type { Credentials } from "./credentials.ts";

/**
 * Before V8 has optimized the code, an agent merges this many rows in 5 ms, which is a quarter of
 * the time allowed for one event-loop iteration.
 */
const ROWS_PER_MESSAGE = 128;
/**
 * The largest value that the wire format can represent. One comparison can then copy four million
 * rows.
 */
const MESSAGES_PER_COMPARISON = 65_535;

/** @param settings the settings, with host names already resolved to IP addresses */
export function nodeOptions(
  settings: AgentSettings,
  { keys, secret, isLocal }: Pick<Credentials, "keys" | "secret" | "isLocal">,
  file: AgentConfig | undefined,
  savedTags: Readonly<Record<string, string>> | undefined,
): NodeOptions {
  const { name, bind, advertise, join, tag, preset, cluster, label, allow, compress, tcpOnly } =
    settings;
  const { applicationVersions, verifyIncoming = true, verifyOutgoing = true } = settings;
  // `checkOpenPorts` has already decided whether gossip may be plain. With discovery on the
  // network, the node requires a secret also of an agent that has Serf's flags.
  const needsSecret = keys.length === 0 && usesDiscovery(settings) && !isLoopback(bind.host);
  return {
    name,
    bind: formatHostPort(bind),
    ...(advertise !== undefined && { advertise }),
    seeds: join,
    discovery: settings.discovery,
    tags: savedTags ?? tag,
    preset,
    compression: compress,
    // Every agent replicates every map, so no map is lost while any agent is running.
    maps: {
      holdAll: true,
      // Close unused maps automatically, because HTTP clients cannot close a map.
      closeUnused: true,
      antiEntropy: { maxWordsRows: ROWS_PER_MESSAGE, maxSteps: MESSAGES_PER_COMPARISON },
      ...(settings.snapshots && { snapshots: settings.snapshots }),
      ...(settings.snapshotEvery && { snapshotEveryMs: 1000 * settings.snapshotEvery }),
    },
    tcpOnly,
    ...(settings.degradation === false && { degradation: false }),
    ...(settings.maxPacketBytes && { composition: { packetBytes: settings.maxPacketBytes } }),
    ...(applicationVersions !== undefined && { applicationVersions }),
    serf: {
      ...file?.node?.serf,
      matchPattern,
      ownPortFirst: file?.node !== undefined,
      coordinates: settings.coordinates || settings.rpcAddr !== undefined,
    },
    membership: {
      ...file?.node?.membership,
      ...(settings.watches === false && { watches: false }),
    },
    secret: secret ?? (isLocal || needsSecret ? undefined : false),
    ...(settings.requireHandshake !== undefined && { requireHandshake: settings.requireHandshake }),
    ...(keys.length > 0 && { encryption: { keys, verifyIncoming, verifyOutgoing } }),
    ...(cluster !== undefined && { cluster }),
    ...(label !== undefined && { label }),
    ...(allow.length > 0 && { allow }),
  };
}

function usesDiscovery({ discovery, database, databaseFile, join }: AgentSettings): boolean {
  return discovery !== undefined || ((database ?? databaseFile) !== undefined && join.length === 0);
}
