/**
 * Lists how an agent with the given settings behaves differently from `serf agent`, for `--check`.
 * @see docs/serf.md
 * @module
 */
import { areSerfs } from "hearsay/internal";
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
    // An agent that reads Serf's configuration files uses Serf's defaults for these options.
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
    [true, "Filters with regular expressions that would block the agent are refused."],
    [
      rpcAddr !== undefined,
      "The RPC has limits on clients, requests and unread events; docs/internals/serf.md lists them.",
    ],
    [
      bind.host === "::" && advertise === undefined,
      "The agent advertises an address of this machine; Serf advertises [::] itself.",
    ],
    [discover !== undefined, "Multicast DNS uses IPv4 only."],
  ];
}

function ofCluster(settings: AgentSettings, { secret, isLocal }: Credentials): Row[] {
  const { applicationVersions, label, tcpOnly, cluster, compress, maxPacketBytes } = settings;
  const apart = "Serf's agents cannot be members of this cluster";
  return [
    [
      !areSerfs(applicationVersions),
      `${apart}: --application-versions differs from Serf's versions.`,
    ],
    [label !== undefined, `${apart}: they have no --label.`],
    [typeof secret === "string", "Serf's agents have no --secret; share a key with --encrypt."],
    [isLocal, `${apart}: they lack the generated secret, which --secret false turns off.`],
    [tcpOnly, "The agent uses no UDP, and Serf's agents gossip by UDP."],
    [
      true,
      "Members show the tag hs in addition to your tags. It does not count toward the limit of 512 bytes.",
    ],
    [
      cluster !== undefined,
      "Members show the cluster name as the tag hc, which counts toward that limit.",
    ],
    [!compress, "The agent reads compressed packets, but sends them only with --compress."],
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
      "If no seed answers, the agent keeps running and retries; Serf exits, unless the seeds are in retry_join.",
    ],
    [
      eventHandler.length > 0,
      `An event handler is killed after ${eventHandlerTimeout} s (--event-handler-timeout); Serf waits indefinitely.`,
    ],
    [
      eventHandler.length > 0,
      "A background process that an event handler starts does not delay other handlers.",
    ],
    [
      eventHandler.length > 0,
      "If too many event handlers are queued, further handlers are skipped, and the log says so.",
    ],
    [
      tagsFile !== undefined && Object.keys(tag).length > 0,
      "Once the tags file exists, it overrides the configured tags; Serf refuses to use both.",
    ],
    [
      keyring !== undefined && encrypt.length > 0,
      "Once the keyring exists, it overrides the configured key; Serf refuses to use both.",
    ],
    [true, "The log goes to standard error, as JSON lines unless that is a terminal."],
  ];
}

function ofOwnDefaults({ leaveOnTerminate, yieldName }: AgentSettings): Row[] {
  return [
    [
      leaveOnTerminate,
      "SIGTERM makes the agent leave the cluster gracefully; Serf exits without leaving.",
    ],
    [
      !yieldName,
      "If two agents have the same name, both keep running; with --yield-name, one exits, as in Serf.",
    ],
  ];
}
