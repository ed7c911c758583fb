/**
 * What an agent with these settings does in another way than `serf agent`, for `--check`.
 * @see docs/serf.md
 * @module
 */
import { areSerfs } from "hearsay/membership";
import type { AgentConfig, AgentSettings } from "../configuration/agent-settings.ts";
import type { Credentials } from "./credentials.ts";

type Row = readonly [applies: boolean, difference: string];

export function serfDifferences(
  settings: AgentSettings,
  file: AgentConfig | undefined,
  credentials: Credentials,
): string[] {
  const rows = [
    ...ofPorts(settings, credentials),
    ...ofCluster(settings, credentials),
    ...ofProcess(settings),
    // With Serf's files, these are as Serf has them.
    ...(file?.node === undefined ? ofOwnDefaults(settings) : []),
  ];
  const lines = rows.filter(([applies]) => applies).map(([, difference]) => difference);
  return [...(file?.differences ?? []), ...lines];
}

function ofPorts(settings: AgentSettings, { token }: Credentials): Row[] {
  const { rpcAddr, bind, advertise, discover, httpOpenMetrics } = settings;
  const open = httpOpenMetrics ? "/health, /ready and /metrics" : "/health and /ready";
  const access = token === undefined ? "needs no key" : `needs its key, except for ${open}`;
  return [
    [true, `The HTTP API is a port that Serf does not have. It ${access}.`],
    [rpcAddr === undefined, "There is no port for Serf's command line; --rpc-addr opens one."],
    [
      rpcAddr !== undefined,
      "A query ends as soon as all members have answered, and one with an invalid regular expression is refused.",
    ],
    [true, "Filters with regular expressions that would hold up the agent are refused."],
    [
      rpcAddr !== undefined,
      "The RPC has limits on clients, requests and unread events; docs/fixed-limits.md lists them.",
    ],
    [
      bind.host === "::" && advertise === undefined,
      "The agent announces an address of this machine; Serf announces [::] itself.",
    ],
    [discover !== undefined, "Multicast DNS uses IPv4 only."],
  ];
}

function ofCluster(settings: AgentSettings, { secret }: Credentials): Row[] {
  const { applicationVersions, label, tcpOnly, cluster, compress, maxPacketBytes } = settings;
  const apart = "Serf's agents cannot be members of this cluster";
  return [
    [!areSerfs(applicationVersions), `${apart}: --application-versions are not theirs.`],
    [label !== undefined, `${apart}: they have no --label.`],
    [typeof secret === "string", "Serf's agents have no --secret; share a key by --encrypt."],
    [tcpOnly, "The agent uses no UDP, and Serf's agents gossip by UDP."],
    [true, "Members show the tag hs beside yours. It does not count for the 512 bytes of tags."],
    [cluster !== undefined, "Members show the name of the cluster as the tag hc, which counts."],
    [!compress, "The agent reads compressed packets, but sends none; --compress does."],
    [
      maxPacketBytes !== undefined && maxPacketBytes !== 1400,
      `Packets have at most ${maxPacketBytes} bytes; Serf's agents send up to 1400.`,
    ],
  ];
}

function ofProcess(settings: AgentSettings): Row[] {
  const { join, eventHandler, eventHandlerTimeout, tag, tagsFile, keyring, encrypt } = settings;
  return [
    [
      join.length > 0,
      "If no seed answers, the agent runs and tries again; Serf ends, unless they are in retry_join.",
    ],
    [
      eventHandler.length > 0,
      `An event handler is ended after ${eventHandlerTimeout} s (--event-handler-timeout); Serf waits for ever.`,
    ],
    [
      eventHandler.length > 0,
      "A child that an event handler leaves in the background holds up no other handler.",
    ],
    [
      eventHandler.length > 0,
      "If too many event handlers wait for their turn, further ones are not run, and the log says so.",
    ],
    [
      tagsFile !== undefined && Object.keys(tag).length > 0,
      "The file of tags wins over the given tags once it exists; Serf refuses both together.",
    ],
    [
      keyring !== undefined && encrypt.length > 0,
      "The keyring wins over the given key once it exists; Serf refuses both together.",
    ],
    [true, "The log goes to standard error, as JSON lines unless that is a terminal."],
  ];
}

function ofOwnDefaults({ leaveOnTerminate, yieldName }: AgentSettings): Row[] {
  return [
    [leaveOnTerminate, "SIGTERM makes the agent leave the cluster; Serf ends without a leave."],
    [
      !yieldName,
      "Of two agents with one name, both run on; with --yield-name one ends, as in Serf.",
    ],
  ];
}
