/**
 * Creates the protocols that a blueprint describes, and the state machine that runs them together.
 * @module
 */
import { Averaging, AVERAGING_CHANNEL } from "../../gossip/aggregation/protocol/index.ts";
import { AgreementProtocol } from "../../coordination/agreement/protocol/index.ts";
import type { AntiEntropy } from "../../gossip/anti-entropy/index.ts";
import { Channels } from "../../cluster/channels/protocol/index.ts";
import { NodeMachine, PeerTable } from "../../core/composition/index.ts";
import { HEARTBEAT_CHANNEL, HeartbeatDetection } from "../../gossip/detection/index.ts";
import { Exits } from "../../gossip/exits/protocol/index.ts";
import { Directory } from "../../cluster/directory/index.ts";
import { LivingMembers, SECOND_MS } from "../../core/kernel/index.ts";
import type { Address, HearsayError, Incarnation, Tenant } from "../../core/kernel/index.ts";
import { areSerfs, Membership } from "../../gossip/swim/index.ts";
import { Messaging } from "../../gossip/messaging/index.ts";
import { Speakers } from "../../gossip/overlay/index.ts";
import { PubSub } from "../../cluster/topics/protocol/index.ts";
import { Requests } from "../../cluster/requests/protocol/index.ts";
import { SerfLayer } from "../../gossip/serf/protocol/index.ts";
import { STATE_CHANNEL, ThreeWayExchange } from "../../gossip/scuttlebutt/protocol/index.ts";
import { BroadcastTenants } from "../../cluster/topics/api/broadcast-tenants.ts";
import { mayRunApart } from "./absence.ts";
import { ReplicaProtocol, mapMachine } from "../../gossip/maps/protocol/index.ts";
import { DurableProtocol } from "../../coordination/database/protocol/index.ts";
import { UpdatesProtocol } from "../../coordination/updates/protocol/index.ts";
import { LONGEST_FORGET_MS } from "../../gossip/maps/api/map-options.ts";
import { serfMembersOf } from "./serf-members.ts";
import type { Blueprint, NodeHooks } from "./blueprint.ts";
import { configsOf } from "./configs.ts";
import { databaseClustersOf } from "./database-clusters.ts";
import { OwnTenants } from "./own-tenants.ts";
import type { ProgramParts } from "./own-tenants.ts";
import { zonesOf } from "./zones.ts";

export interface MadeNode {
  readonly machine: NodeMachine;
  readonly peers: PeerTable;
  readonly membership: Membership;
  readonly messaging: Messaging;
  readonly directory: Directory;
  readonly broadcast: BroadcastTenants | undefined;
  readonly pubSub: PubSub | undefined;
  readonly averaging: Averaging | undefined;
  readonly exchange: ThreeWayExchange | undefined;
  readonly antiEntropy: AntiEntropy | undefined;
  /**
   * This is `undefined` if the node has no maps, just as `durable` is if the node has no database.
   * @internal
   */
  readonly replicas?: ReplicaProtocol | undefined;
  readonly durable: DurableProtocol | undefined;
  readonly requests: Requests | undefined;
  readonly channels: Channels;
  readonly agreement: AgreementProtocol;
  readonly detection: HeartbeatDetection | undefined;
  /** The Serf layer, or `undefined` if the cluster's applications do not use Serf's protocol. */
  readonly serf: SerfLayer | undefined;
  /** The application's own tenants. */
  readonly ownTenants: OwnTenants;
  /**
   * Warnings about problems in the application's own tenants that do not prevent the node from
   * running.
   */
  readonly warnings: readonly HearsayError[];
}

export function makeNode(
  blueprint: Blueprint,
  { allows, admit, admitMerge, matchPattern }: NodeHooks,
  program: ProgramParts,
): MadeNode {
  const { name, address, epoch, now, tags, envelopeBytes, hasSeeds } = blueprint;
  const { applicationVersions, hasHandshake } = blueprint;
  const peers = new PeerTable();
  const configs = configsOf(blueprint);
  const { composition: config, datagramBytes } = configs;
  const ownTenants = new OwnTenants(program, peers, () => membership);
  const membership: Membership = new Membership({
    name,
    address,
    peers,
    tags,
    cluster: blueprint.cluster,
    config: {
      ...blueprint.membership,
      ...(blueprint.serf.coordinates === true && { probeEvents: true }),
    },
    firstIncarnation: epoch as Incarnation,
    now,
    applicationVersions,
    packetBytes: datagramBytes,
    admit,
    admitMerge,
    hasSeeds,
    isForming: blueprint.isForming,
    movedChannels: () => ownTenants.moved,
    knowsDraining: true,
    knowsCrashes: true,
    mayDegrade: blueprint.degradation !== false,
    allows,
    applicationState: () => serf?.sharedState(),
    ackPayload: () => serf?.ackPayload(),
  });
  const members = new LivingMembers(peers);
  const messaging = new Messaging({
    name,
    epoch,
    peers,
    members,
    config: configs.messaging,
  });
  const { gossipIntervalMs, retransmitMult } = configs.membership;
  const serf = areSerfs(applicationVersions)
    ? new SerfLayer({
        name,
        address,
        peers,
        sampler: membership.sampler,
        members: serfMembersOf(membership),
        matchPattern,
        config: { datagramBytes, gossipIntervalMs, retransmitMult, ...blueprint.serf },
      })
    : undefined;
  const context = {
    name,
    address,
    peers,
    sampler: membership.sampler,
    epoch,
    now,
    datagramBytes,
  };
  const directory = new Directory({
    name,
    epoch,
    peers,
    zoneOf: zonesOf(membership, blueprint.zoneTag),
    zonesVersion: () => membership.metaChanges,
    degraded: membership.degraded,
  });
  const broadcast =
    configs.topics &&
    new BroadcastTenants(configs.topics, context, directory, config.maxFrameBytes);
  const pubSub =
    configs.topics && new PubSub({ name, peers, directory, config: configs.topics.pubSub });
  const averaging =
    configs.aggregates &&
    new Averaging({
      sampler: new Speakers(AVERAGING_CHANNEL, peers, membership.sampler),
      config: configs.aggregates,
    });
  const all: Tenant[] = [membership, messaging, directory, ...(broadcast?.all ?? [])];
  if (pubSub !== undefined) all.push(pubSub);
  if (serf !== undefined) all.push(serf);
  if (averaging !== undefined) all.push(averaging);
  const mayRun = (member: string, at: string): boolean =>
    mayRunApart(agreement.cluster, member, at as Address);
  const antiEntropy =
    configs.maps && mapMachine({ ...context, directory, mayRun }, configs.maps, datagramBytes);
  if (antiEntropy !== undefined) all.push(antiEntropy);
  const requests =
    blueprint.requests &&
    new Requests({
      name,
      peers,
      members,
      maxFrameBytes: config.maxFrameBytes,
      config: blueprint.requests,
    });
  if (requests !== undefined) all.push(requests);
  const detection =
    configs.detection &&
    new HeartbeatDetection({
      name,
      epoch,
      peers,
      sampler: new Speakers(HEARTBEAT_CHANNEL, peers, membership.sampler),
      config: configs.detection,
    });
  if (detection !== undefined) all.push(detection);
  const exchange =
    configs.state &&
    new ThreeWayExchange({
      name,
      epoch,
      peers,
      sampler: new Speakers(STATE_CHANNEL, peers, membership.sampler),
      config: configs.state,
    });
  if (exchange !== undefined) all.push(exchange);
  const channels = new Channels(peers, members);
  const { probeIntervalMs } = configs.membership;
  const { hasExternalWork, hasDatabase, databaseSchema: schema } = blueprint;
  const agreement: AgreementProtocol = new AgreementProtocol({
    name,
    address: blueprint.address,
    peers,
    probeIntervalMs,
    hasExternalWork,
    hasDatabase,
    degraded: membership.degraded,
    // A member's first incarnation is its start time in seconds, and its later incarnations stay
    // close to that.
    seniorityMs: (member) =>
      SECOND_MS * (epoch - (membership.member(member)?.incarnation ?? epoch)),
    hasHandOver: (map, from) => antiEntropy?.hasHandOver(map, from) === true,
  });
  const hasDiscovery = blueprint.isForming === true;
  all.push(channels, agreement, new Exits(peers, membership, hasDiscovery));
  if (antiEntropy && requests)
    all.push(new UpdatesProtocol({ name, agreement, maps: antiEntropy }));
  const keepMs = configs.maps?.forgetAfterMs ?? LONGEST_FORGET_MS;
  const limits = configs.maps ?? {};
  const durable =
    hasDatabase === true
      ? new DurableProtocol({
          name,
          peers,
          directory,
          plain: antiEntropy,
          keepMs,
          limits,
          schema,
          cluster: blueprint.cluster ?? "",
          clusterOf: databaseClustersOf(membership),
        })
      : undefined;
  if (durable !== undefined) all.push(durable);
  const replicas = antiEntropy && new ReplicaProtocol();
  if (replicas !== undefined) all.push(replicas);
  const own = ownTenants.make(context, all);
  all.push(...own);
  const machine = new NodeMachine({
    name,
    address,
    peers,
    tenants: all,
    own,
    envelopeBytes,
    hasHandshake,
    config,
  });
  const others = { broadcast, averaging, antiEntropy, requests, detection, exchange, serf };
  return {
    machine,
    peers,
    membership,
    messaging,
    directory,
    pubSub,
    channels,
    agreement,
    durable,
    replicas,
    ...others,
    ownTenants,
    warnings: ownTenants.warnings,
  };
}
