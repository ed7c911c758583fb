/**
 * The settings of an agent as options of its node.
 * @module
 */
import type { NodeOptions } from "hearsay";
import type { AgentConfig, AgentSettings } from "../configuration/agent-settings.ts";
import { formatHostPort } from "../configuration/host-port.ts";
import { matchPattern } from "../serf/match-pattern.ts";
import type { Credentials } from "./credentials.ts";

/**
 * Before its code is optimized, an agent merges so many rows in 5 ms, a quarter of what a turn may
 * take.
 */
const ROWS_PER_MESSAGE = 128;
/** The most that the wire counts: one comparison then copies four million rows. */
const MESSAGES_PER_COMPARISON = 65_535;

/** @param settings with IP addresses in place of host names */
export function nodeOptions(
  settings: AgentSettings,
  { keys, secret }: Pick<Credentials, "keys" | "secret">,
  file: AgentConfig | undefined,
  savedTags: Readonly<Record<string, string>> | undefined,
): NodeOptions {
  const { name, bind, advertise, join, tag, preset, cluster, label, allow, compress, tcpOnly } =
    settings;
  const { applicationVersions, verifyIncoming = true, verifyOutgoing = true } = settings;
  return {
    name,
    bind: formatHostPort(bind),
    ...(advertise !== undefined && { advertise }),
    seeds: join,
    discovery: settings.discovery,
    tags: savedTags ?? tag,
    preset,
    compression: compress,
    // All agents hold all maps: none is lost as long as one of them lives.
    maps: {
      holdAll: true,
      // HTTP clients cannot close a map.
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
    membership: file?.node?.membership ?? {},
    // The agent warns in its own log. With discovery, the node still insists on a secret.
    secret: secret ?? (keys.length === 0 && usesDiscovery(settings) ? undefined : false),
    requireHandshake: settings.requireHandshake,
    ...(keys.length > 0 && { encryption: { keys, verifyIncoming, verifyOutgoing } }),
    ...(cluster !== undefined && { cluster }),
    ...(label !== undefined && { label }),
    ...(allow.length > 0 && { allow }),
  };
}

function usesDiscovery({ discovery, database, databaseFile, join }: AgentSettings): boolean {
  return discovery !== undefined || ((database ?? databaseFile) !== undefined && join.length === 0);
}
