/**
 * Creates the subsystems of a node, and gives each one the dependencies that it needs from the
 * node.
 * @module
 */
import { areSerfs } from "../../gossip/swim/index.ts";
import { ReplicaStorage } from "../../cluster/maps/api/replica-storage.ts";
import type { Requests } from "../../cluster/requests/protocol/index.ts";
import type { ThreeWayExchange } from "../../gossip/scuttlebutt/protocol/index.ts";
import type { Groups } from "../../coordination/agreement/api/groups.ts";
import { Aggregates } from "../../gossip/aggregation/api/aggregates.ts";
import type { Ports } from "../../runtime/host/clock.ts";
import { NodeChannels } from "../../cluster/channels/api/node-channels.ts";
import { Maps } from "../../cluster/maps/api/maps.ts";
import { RowCalls } from "../../coordination/database/api/row-calls.ts";
import { separatedReplicas } from "../../cluster/maps/api/replica-checks.ts";
import { StrandedCalls } from "../../coordination/updates/api/stranded-calls.ts";
import { withinHeap } from "../../gossip/maps/api/map-options.ts";
import type { ResolvedMaps } from "../../gossip/maps/api/map-options.ts";
import { UPDATE_REQUESTS } from "../../cluster/requests/protocol/index.ts";
import { absentSinceOf } from "./absent-instances.ts";
import { makeMapHost } from "./make-map-host.ts";
import { makeMapSeeds } from "./make-map-seeds.ts";
import { NodeState } from "../../gossip/scuttlebutt/api/node-state.ts";
import type { StateOptions } from "../../gossip/scuttlebutt/api/state-options.ts";
import type { ResolvedNodeOptions } from "../options/resolve-options.ts";
import { NodePresence } from "../../cluster/presence/api/node-presence.ts";
import { NodeRequests } from "../../cluster/requests/api/node-requests.ts";
import type { Locks } from "../../coordination/locks/api/locks.ts";
import type { Singles } from "../../coordination/locks/api/singles.ts";
import type { WorkSurvey } from "../../coordination/locks/api/work-survey.ts";
import { NodeSerf } from "../../gossip/serf/api/node-serf.ts";
import { isLargeCluster } from "../../runtime/calls/pacing.ts";
import type { Halts } from "../../coordination/rings/api/halts.ts";
import type { Readiness } from "../../gossip/bootstrap/api/readiness.ts";
import type { Rings } from "../../coordination/rings/api/rings.ts";
import { makeOwnership } from "./make-ownership.ts";
import { Topics } from "../../cluster/topics/api/topics.ts";
import { detachedStore } from "../../cluster/maps/api/detached-store.ts";
import type { NodeSubsystemHost } from "../running/running-node.ts";
import { MapBackends } from "../../coordination/database/api/map-backends.ts";
import type { UpdatingNode } from "../../coordination/updates/api/own-updates.ts";
import type { ClusterNameGuard } from "./cluster-name-guard.ts";
import { SizeLimits } from "./size-limits.ts";
import { ZoneSpellings } from "./zone-spellings.ts";

export type SubsystemOptions = Omit<ResolvedNodeOptions, "metadataCodec">;

/** A subsystem that the options disable is `undefined`. */
export interface MadeSubsystems {
  readonly topics: Topics | undefined;
  readonly aggregates: Aggregates | undefined;
  readonly state: NodeState | undefined;
  readonly maps: Maps | undefined;
  readonly rowCalls: RowCalls | undefined;
  readonly requests: NodeRequests | undefined;
  readonly channels: NodeChannels;
  readonly presence: NodePresence;
  readonly serf: NodeSerf | undefined;
  readonly readiness: Readiness;
  readonly groups: Groups;
  readonly rings: Rings;
  readonly singles: Singles;
  readonly locks: Locks;
  readonly halts: Halts;
  readonly work: WorkSurvey;
  /** @internal */
  readonly clusterNames: ClusterNameGuard | undefined;
  readonly zoneSpellings: ZoneSpellings;
  /** @internal */
  readonly sizeLimits: SizeLimits;
}

/** Reports a message or a value that could not be decoded. */
type Undecodable = (what: Readonly<Record<string, unknown>>, message: string) => void;

export function makeSubsystems(
  options: SubsystemOptions,
  ports: Ports,
  host: NodeSubsystemHost,
  undecodable: Undecodable,
): MadeSubsystems {
  const { topics, aggregates, state, maps, requests } = options;
  const place = maps?.snapshots;
  const given = typeof place === "string" ? ports.snapshots?.(place) : place;
  const storage =
    given && new ReplicaStorage(detachedStore(given, host.calls), ports.clock, ports.crc32);
  const ownership = makeOwnership(
    options,
    ports,
    host,
    storage,
    () => nodeRequests,
    () => sharedMaps,
  );
  const { rings, readiness } = ownership;
  const sizeLimits: SizeLimits = new SizeLimits(host, ports, {
    channels: () => channels.names,
    durableMaps: () => sharedMaps?.durableMaps ?? [],
    rings: () => ownership.groups.openRings,
  });
  const sharedMaps: Maps<UpdatingNode> | undefined =
    maps && makeMaps(options, maps, storage, ports, host, undecodable, readiness, sizeLimits);
  const nodeRequests: NodeRequests | undefined =
    requests && makeRequests(options, ports, host, rings);
  const channels = new NodeChannels({ host, clock: ports.clock, readiness });
  if (nodeRequests !== undefined)
    sharedMaps?.connect({ rings, requests: nodeRequests, stranded: new StrandedCalls(rings) });
  return {
    ...ownership,
    topics: topics && new Topics(options, ports, host, undecodable, channels, readiness),
    aggregates: aggregates && makeAggregates(options, ports, host),
    state: state && makeState(options, state, ports, host, undecodable),
    maps: sharedMaps,
    rowCalls: options.database && new RowCalls(options.database, host, ports.clock),
    requests: nodeRequests,
    channels,
    presence: new NodePresence(options.name, host, channels, readiness),
    zoneSpellings: new ZoneSpellings(host, options.zoneTag),
    sizeLimits,
    serf: areSerfs(options.applicationVersions)
      ? new NodeSerf(host, options.wire.encryption, options.serf.matchPattern)
      : undefined,
  };
}

function makeAggregates(
  { eventBuffer }: SubsystemOptions,
  { clock }: Ports,
  host: NodeSubsystemHost,
): Aggregates {
  return new Aggregates({
    calls: host.calls,
    command: (command) => host.running?.driver.command("averaging", command),
    result: (aggregate, inProgress) => {
      return host.running?.averaging?.result(aggregate, clock.now(), inProgress);
    },
    onError: (error) => host.threw("the function of an aggregate", error),
    buffer: eventBuffer,
  });
}

function makeRequests(
  { name: self, tracing }: SubsystemOptions,
  { clock }: Ports,
  host: NodeSubsystemHost,
  rings: Rings,
): NodeRequests {
  const machine = (): Requests => host.need().requests as Requests;
  return new NodeRequests({
    calls: host.calls,
    self,
    tracing,
    now: () => clock.now(),
    isLargeCluster: () => isLargeCluster(host.need().membership),
    isRunning: () => host.running !== undefined,
    checksOwner: (name) => name === UPDATE_REQUESTS,
    attemptsOf: (id) => machine().attemptsOf(id),
    endsLine: (name, member, rank) => machine().endsLine(name, member, rank),
    command: (command) => host.need().driver.post(machine().name, command),
    ring: (name) => rings.followed(name),
    handlerChanged: (name) => rings.workers.review([name]),
    maxValueBytes: () => machine().maxValueBytes,
    whenRead: (callback) => host.need().driver.whenRead(callback),
  });
}

function makeState(
  { logger, eventBuffer }: SubsystemOptions,
  options: StateOptions,
  { clock }: Ports,
  host: NodeSubsystemHost,
  undecodable: Undecodable,
): NodeState {
  return new NodeState(options, {
    calls: host.calls,
    machine: () => host.need().exchange as ThreeWayExchange,
    now: () => clock.now(),
    command: (command) => host.need().driver.command("state", command),
    undecodable: (member, key, err) => {
      undecodable({ member, key, err }, "a value of a member's state does not decode");
    },
    defended: (generation) => {
      const message = "a peer has a newer version of this node's state; starting a new generation";
      logger.warn({ generation }, message);
    },
    onError: (error) => host.threw("a watcher of the state", error),
    buffer: eventBuffer,
  });
}

function makeMaps(
  { eventBuffer, seeds, discovery, database }: SubsystemOptions,
  options: ResolvedMaps,
  storage: ReplicaStorage | undefined,
  ports: Ports,
  host: NodeSubsystemHost,
  undecodable: Undecodable,
  readiness: Readiness,
  sizeLimits: SizeLimits,
): Maps<UpdatingNode> {
  const mapHost = makeMapHost(host, ports, seeds.length > 0 || !!discovery, storage);
  return new Maps({
    calls: host.calls,
    options: withinHeap(options, ports.heapBytes),
    heapUsers: options.config.maxBytes === undefined ? ports.heapUsers : undefined,
    host: mapHost,
    backends: (shared) =>
      new MapBackends({
        ...shared,
        durableNode: database && host,
        soon: ports.clock.soon?.bind(ports.clock),
      }),
    separated: (store) => separatedReplicas(host.need(), store, ports.clock.now()),
    isAnyAbsent: () => absentSinceOf(host, readiness, ports.clock.now()) < Infinity,
    pulling: (name, members) => sizeLimits.called({ feature: "export", name, members }),
    snapshots: mapHost.snapshots,
    rng: ports.rng,
    readiness,
    seeds: makeMapSeeds(
      host,
      ports.clock,
      readiness,
      discovery ? "discovery" : seeds.length > 0 ? "seeds" : "none",
    ),
    trouble: (error) => host.trouble(error),
    ready: (map, from) => host.emit({ type: "mapReady", map, from }),
    undecodable: (map, key, err) => {
      undecodable({ map, key, err }, "a value of a map does not decode");
    },
    onError: (error) => host.threw("a watcher or merge function of a map", error),
    buffer: eventBuffer,
  });
}
