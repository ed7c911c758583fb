/**
 * Metrics in the Prometheus text format 0.0.4, with names and units that follow the Prometheus
 * conventions.
 * @module
 */
import type { HearsayStats, ReportedHalt } from "hearsay";
import type { GossipNode, GossipStats } from "hearsay/gossip";
import type { EventCounts } from "./event-counts.ts";
import { NO_TROUBLES } from "./trouble-codes.ts";

export const METRICS_TYPE = "text/plain; version=0.0.4; charset=utf-8";

export interface AgentFigures {
  readonly stats: HearsayStats;
  /** Lifeguard's local health score, which is 0 for a node that considers itself healthy. */
  readonly localHealth: number;
  readonly name: string;
  readonly events: EventCounts;
  /** The number of requests so far, by response status. */
  readonly requests: ReadonlyMap<number, number>;
  /** The number of open event streams. */
  readonly eventStreams: number;
  /** The halted rings and jobs that members reported when they were last asked. */
  readonly halts?: readonly ReportedHalt[];
}

/**
 * Counters that alerts watch are exported as 0 from the start, because Prometheus sees no increase
 * when a series first appears with the value 1.
 */
const NO_EVENTS = zeros(
  "join",
  "alive",
  "update",
  "suspect",
  "fail",
  "leave",
  "conflict",
  "udpBlocked",
  "trouble",
);
const NO_FAILURES = zeros("crashed", "exited", "suspicionExpired", "declaredDead");
const NO_DROPS = zeros(
  "tooManyMembers",
  "tooManyStreams",
  "tooManyExchanges",
  "tooManyWatches",
  "tooManyWitnessRequests",
  "sendsInFlight",
  "linkBacklogFull",
  "nameConflict",
);
const NO_ANSWERS = zeros("200", "401", "403", "429", "500");
const NO_ENVELOPE_DROPS = zeros(
  "undecryptable",
  "encrypted",
  "notEncrypted",
  "wrongLabel",
  "missingLabel",
  "unexpectedLabel",
  "noHandshake",
  "forged",
  "tooManyHandshakes",
  "badChecksum",
);

type GossipFigures = Pick<GossipNode, "name" | "state" | "stats">;

export interface Family {
  readonly name: string;
  readonly type: "counter" | "gauge";
  readonly help: string;
  readonly samples: readonly Sample[];
}

interface Sample {
  readonly labels?: Readonly<Record<string, string>>;
  readonly value: number;
}

type NodeFigures = Pick<AgentFigures, "stats" | "localHealth" | "name" | "events" | "halts">;

/** The statistics that member nodes and gossip nodes have in common. */
interface CommonFigures {
  readonly stats: HearsayStats | GossipStats;
}

/** All label names that `nodeFamilies` and `gossipFamilies` use. */
export const LABEL_NAMES: readonly string[] = [
  "code",
  "kind",
  "name",
  "reason",
  "state",
  "statistic",
  "tenant",
  "type",
  "zone",
];

export function metricsText(figures: AgentFigures): string {
  const families = [...nodeFamilies(figures), ...httpOf(figures), ...processFamilies()];
  return families.map(familyText).join("");
}

export function gossipMetricsText(gossip: GossipFigures): string {
  return [...gossipFamilies(gossip), ...processFamilies()].map(familyText).join("");
}

/**
 * The metrics of a gossip node. Membership metrics are left out, because their alerts would mistake
 * a partial view for a partition.
 */
export function gossipFamilies(gossip: GossipFigures): readonly Family[] {
  const stats = gossip.stats();
  // A node that is named after its address has no name until it has started.
  const isRunning = gossip.state !== "new" && gossip.state !== "closed";
  return [
    gauge("hearsay_gossip_peers", "Peers in the partial view.", stats.peers),
    gauge("hearsay_gossip_known_peers", "Peers whose addresses are known.", stats.knownPeers),
    gauge(
      "hearsay_gossip_silent_seeds",
      "Dialed instances of a complete list, and seeds that have answered before, that are silent and have not closed.",
      stats.silentSeeds,
    ),
    counter("hearsay_gossip_published_total", "Messages published.", stats.published),
    counter("hearsay_gossip_delivered_total", "Messages delivered.", stats.delivered),
    counter("hearsay_gossip_missed_total", "Messages lost for this node.", stats.missed),
    counter("hearsay_gossip_undecodable_total", "Values that did not decode.", stats.undecodable),
    counter(
      "hearsay_gossip_cross_zone_sent_bytes_total",
      "Bytes sent to peers that are not known to be in this node's zone.",
      stats.crossZoneBytesSent,
    ),
    gauge("hearsay_gossip_maps", "Open maps.", stats.maps.open),
    gauge("hearsay_gossip_maps_loading", "Open maps that are not ready.", stats.maps.loading),
    ...zoneAndAggregatesOf(stats),
    nodeInfo(isRunning ? [gossip.name] : []),
    troublesOf({ stats }),
    ...trafficOf({ stats }),
    ...timersOf({ stats }),
    ...capacitiesOf({ stats }),
  ];
}

function zoneAndAggregatesOf({ zone, aggregates = [] }: GossipStats): readonly Family[] {
  const statistics = aggregates.flatMap(({ aggregate: name, count, sum, mean, min, max }) =>
    Object.entries({ count, sum, mean, min, max }).flatMap(([statistic, value]) =>
      value !== undefined && Number.isFinite(value) ? [{ labels: { name, statistic }, value }] : [],
    ),
  );
  return [
    gauge(
      "hearsay_gossip_zone_info",
      "1 if the node has a zone, which is the label.",
      zone === undefined ? [] : [{ labels: { zone }, value: 1 }],
    ),
    gauge(
      "hearsay_gossip_aggregate",
      "The latest result of each aggregate, by `name` and `statistic`: count, sum, mean, min or max.",
      statistics,
    ),
  ];
}

/** The metrics of a node, without those of the agent's HTTP API and process. */
export function nodeFamilies(figures: NodeFigures): readonly Family[] {
  return [
    ...trafficOf(figures),
    ...membershipOf(figures),
    ...degradationOf(figures),
    ...workOf(figures),
    ...haltsOf(figures),
    ...capacitiesOf(figures),
    ...failuresOf(figures),
  ];
}

function capacitiesOf({ stats: { capacities = [] } }: CommonFigures): readonly Family[] {
  const samples = (field: "used" | "limit"): Sample[] =>
    capacities.map(({ kind, name, [field]: value }) => ({
      labels: name === undefined ? { kind } : { kind, name },
      value,
    }));
  return [
    gauge(
      "hearsay_capacity_used",
      "Usage of each capacity, by `kind` and `name`.",
      samples("used"),
    ),
    gauge("hearsay_capacity_limit", "The usage at which calls are refused.", samples("limit")),
  ];
}

function nodeInfo(names: readonly string[]): Family {
  const samples = names.map((name) => ({ labels: { name }, value: 1 }));
  return gauge("hearsay_node_info", "Always 1; the label is the name of the node.", samples);
}

function troublesOf({ stats }: CommonFigures): Family {
  const counts = { ...NO_TROUBLES, ...stats.troubles };
  return counters("hearsay_troubles_total", "`trouble` events, by error code.", "code", counts);
}

function failuresOf({ stats }: NodeFigures): readonly Family[] {
  const { isDatabaseFailing = false, replicasBehind = [] } = stats;
  return [
    troublesOf({ stats }),
    gauge(
      "hearsay_database_failing",
      "1 if database statements have failed in the last 30 s.",
      Number(isDatabaseFailing),
    ),
    gauge(
      "hearsay_replica_behind",
      "1 for each map that may lack writes on this node, by `name` and `reason`.",
      replicasBehind.map(({ name, reason }) => ({ labels: { name, reason }, value: 1 })),
    ),
  ];
}

function degradationOf({ name, stats: { degraded = [] } }: NodeFigures): readonly Family[] {
  const own = degraded.find((member) => member.name === name)?.reason;
  return [
    gauge(
      "hearsay_degraded",
      "1 while this node is degraded, by reason.",
      ["network", "eventLoop"].map((reason) => ({
        labels: { reason },
        value: Number(reason === own),
      })),
    ),
    gauge(
      "hearsay_avoided_members",
      "Degraded members that the cluster moves work away from.",
      degraded.filter(({ isAvoided }) => isAvoided).length,
    ),
  ];
}

function workOf({ stats: { requests, jobs, leases, channels } }: NodeFigures): readonly Family[] {
  const { failing, ...jobStates } = jobs;
  const byState = (values: object): Sample[] =>
    Object.entries(values).map(([state, value]) => ({ labels: { state }, value }));
  return [
    counter("hearsay_requests_made_total", "Requests that this node has made.", requests.made),
    counter(
      "hearsay_requests_failed_total",
      "Requests from this node that failed.",
      requests.failed,
    ),
    gauge("hearsay_requests_open", "Requests that are waiting for a response.", requests.open),
    counter(
      "hearsay_requests_received_total",
      "Requests that this node has received.",
      requests.received,
    ),
    gauge("hearsay_jobs", "Jobs that are open, running here, or halted.", byState(jobStates)),
    gauge("hearsay_jobs_failing", "Jobs that keep failing on this node.", failing),
    gauge("hearsay_leases", "Rings with a policy, by whether this node may act.", byState(leases)),
    gauge("hearsay_channels", "Open channels.", channels.open),
    counter("hearsay_channel_sent_total", "Values sent on channels.", channels.sent),
    counter("hearsay_channel_received_total", "Values received on channels.", channels.received),
    counter(
      "hearsay_channel_lost_total",
      "Values that a member did not confirm before it failed or left.",
      channels.lost,
    ),
  ];
}

function trafficOf({ stats }: CommonFigures): readonly Family[] {
  const queues = Object.entries(stats.queues);
  const ofQueues = (field: "messages" | "bytes" | "dropped"): Sample[] => {
    return queues.map(([tenant, queue]) => ({ labels: { tenant }, value: queue[field] }));
  };
  return [
    counter("hearsay_packets_sent_total", "Packets sent.", stats.packetsSent),
    counter("hearsay_packets_received_total", "Packets received.", stats.packetsReceived),
    counter("hearsay_sent_bytes_total", "Bytes of packets sent.", stats.bytesSent),
    counter("hearsay_received_bytes_total", "Bytes of packets received.", stats.bytesReceived),
    counter(
      "hearsay_stream_sent_bytes_total",
      "Bytes sent on links and other streams.",
      stats.streamBytesSent,
    ),
    counter(
      "hearsay_stream_received_bytes_total",
      "Bytes received on links and other streams.",
      stats.streamBytesReceived,
    ),
    counter(
      "hearsay_network_sent_bytes_total",
      "All bytes sent, in datagrams and on streams.",
      stats.totalBytesSent,
    ),
    counter(
      "hearsay_network_received_bytes_total",
      "All bytes received, in datagrams and on streams.",
      stats.totalBytesReceived,
    ),
    counter("hearsay_messages_received_total", "Messages in packets.", stats.messagesReceived),
    counters(
      "hearsay_drops_total",
      "Items that exceeded a limit or were refused, by reason.",
      "reason",
      {
        ...NO_DROPS,
        ...stats.drops,
      },
    ),
    counters(
      "hearsay_envelope_drops_total",
      "Packets and streams that were refused before decoding, by reason.",
      "reason",
      { ...NO_ENVELOPE_DROPS, ...stats.envelopeDrops },
    ),
    gauge("hearsay_queue_messages", "Queued messages.", ofQueues("messages")),
    gauge("hearsay_queue_bytes", "Bytes of queued messages.", ofQueues("bytes")),
    {
      name: "hearsay_queue_dropped_total",
      type: "counter",
      help: "Messages dropped because a queue was full.",
      samples: ofQueues("dropped"),
    },
    gauge("hearsay_streams", "Open streams, links included.", stats.streams),
    gauge("hearsay_links", "Open links between nodes.", stats.links),
  ];
}

function membershipOf({ stats, localHealth, name, events }: NodeFigures): readonly Family[] {
  const { alive, suspect, dead, left } = stats.members;
  const byState = { alive, suspect, dead: dead + stats.gone.dead, left: left + stats.gone.left };
  const members = Object.entries(byState).map(([state, value]) => ({ labels: { state }, value }));
  return [
    nodeInfo([name]),
    gauge(
      "hearsay_members",
      "Members by state, including this node and members that died or left in the last 24 hours.",
      members,
    ),
    gauge(
      "hearsay_local_health",
      "Lifeguard's local health score, from 0 (healthy) to 8.",
      localHealth,
    ),
    counters("hearsay_events_total", "Events, by type.", "type", {
      ...NO_EVENTS,
      ...Object.fromEntries(events.byType),
    }),
    counters(
      "hearsay_member_failures_total",
      "Members that this node has marked dead, by reason.",
      "reason",
      { ...NO_FAILURES, ...Object.fromEntries(events.failures) },
    ),
    counter(
      "hearsay_member_restarts_total",
      "Members that restarted under their old name before this node marked them dead.",
      events.restarts,
    ),
    counter("hearsay_missed_events_total", "Events that slow readers missed.", stats.missedEvents),
    counter(
      "hearsay_snapshots_written_total",
      "Snapshots of maps written.",
      stats.snapshots.written,
    ),
    counter(
      "hearsay_snapshot_failures_total",
      "Failed attempts to read or write a map snapshot.",
      stats.snapshots.failures,
    ),
    gauge(
      "hearsay_snapshots_failing",
      "Maps whose snapshot currently cannot be read or written.",
      stats.snapshots.failing,
    ),
    ...timersOf({ stats }),
  ];
}

function timersOf({ stats }: CommonFigures): readonly Family[] {
  return [
    counter(
      "hearsay_late_wake_ups_total",
      "Timers that fired more than 2 ms late.",
      stats.lateWakeUps,
    ),
    gauge(
      "hearsay_worst_lateness_seconds",
      "The longest delay of a timer.",
      stats.worstLatenessMs / 1000,
    ),
  ];
}

/** One sample for each ring and job, however many members report it. */
function haltsOf({ halts = [] }: NodeFigures): readonly Family[] {
  const shortestFirst = halts.toSorted((a, b) => a.forMs - b.forMs);
  const longest = [
    ...new Map(shortestFirst.map((one) => [`${one.kind} ${one.name}`, one])).values(),
  ];
  return [
    gauge(
      "hearsay_halts",
      "Halted rings and jobs without a runner, as members reported them at the previous scrape.",
      ["ring", "job"].map((kind) => {
        return { labels: { kind }, value: longest.filter((halt) => halt.kind === kind).length };
      }),
    ),
    gauge(
      "hearsay_halt_seconds",
      "Duration of each halt, by `kind`, `name` and `reason`.",
      longest.map(({ kind, name, why, forMs }) => {
        return { labels: { kind, name, reason: why }, value: forMs / 1000 };
      }),
    ),
  ];
}

/** Read once: the wall clock may be set later, which must not look like a new process. */
const STARTED_AT: number = Math.round(Date.now() / 1000 - process.uptime());

function httpOf({ requests, eventStreams }: AgentFigures): readonly Family[] {
  const byStatus = Object.fromEntries(
    [...requests].map(([status, count]) => [String(status), count]),
  );
  return [
    counters("hearsay_http_requests_total", "Requests to the API, by status.", "code", {
      ...NO_ANSWERS,
      ...byStatus,
    }),
    gauge("hearsay_http_event_streams", "Open event streams.", eventStreams),
  ];
}

function processFamilies(): readonly Family[] {
  const { user, system } = process.cpuUsage();
  const { rss, heapUsed } = process.memoryUsage();
  return [
    counter("process_cpu_seconds_total", "CPU time, user and system.", (user + system) / 1e6),
    gauge("process_resident_memory_bytes", "Resident memory.", rss),
    gauge("process_heap_bytes", "JavaScript heap in use.", heapUsed),
    gauge("process_start_time_seconds", "Start time, in Unix time.", STARTED_AT),
  ];
}

function zeros(...keys: readonly string[]): Readonly<Record<string, number>> {
  return Object.fromEntries(keys.map((key) => [key, 0]));
}

function counter(name: string, help: string, value: number): Family {
  return { name, type: "counter", help, samples: [{ value }] };
}

function counters(
  name: string,
  help: string,
  label: string,
  values: Readonly<Record<string, number>>,
): Family {
  const samples = Object.entries(values).map(([key, value]) => ({
    labels: { [label]: key },
    value,
  }));
  return { name, type: "counter", help, samples };
}

function gauge(name: string, help: string, value: number | readonly Sample[]): Family {
  return { name, type: "gauge", help, samples: typeof value === "number" ? [{ value }] : value };
}

/** Formats a metric family. A family without samples still gets its HELP and TYPE lines. */
function familyText({ name, type, help, samples }: Family): string {
  const lines = samples.map(({ labels = {}, value }) => `${name}${labelsText(labels)} ${value}\n`);
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join("")}`;
}

function labelsText(labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(([key, value]) => `${key}="${escaped(value)}"`);
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

function escaped(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
}
