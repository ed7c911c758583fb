/**
 * Saves and restores all parts of membership.
 *
 * Parts share the rows of members. They save them as names, and look them up in the table, which is
 * restored first.
 * @see kernel/saved.ts
 * @module
 */
import { invariant } from "../kernel/index.ts";
import type { AliveClaims, SavedAliveClaims } from "./claims/alive-claims.ts";
import type { Gossiper, SavedGossiper } from "./claims/gossiper.ts";
import type { SavedSuspicions, Suspicions } from "./claims/suspicion.ts";
import type { SavedTakeovers, Takeovers } from "./claims/takeovers.ts";
import type { Commands, SavedCommands } from "./commands.ts";
import type { Healer, SavedHealer } from "./exchange/healer.ts";
import type { Joins, SavedJoins } from "./exchange/joins.ts";
import type { PushPull, SavedPushPull } from "./exchange/push-pull.ts";
import type { Tombstone, Forgotten } from "./members/forgotten.ts";
import type { GoneMembers } from "./members/gone-members.ts";
import type { History, HistoryEntry } from "./members/history.ts";
import type { LocalMember } from "./members/local-member.ts";
import type { LostMembers, SavedLostMembers } from "./members/lost-members.ts";
import type { FindMember } from "./members/member.ts";
import type { MemberTable, SavedMemberTable } from "./members/member-table.ts";
import type { LocalHealth } from "./probing/local-health.ts";
import type { PathTrials, SavedPathTrials } from "./probing/path-trials.ts";
import type { Pings, SavedPings } from "./probing/pings.ts";
import type { Prober, SavedProber } from "./probing/prober.ts";
import type { Relay, SavedRelay } from "./probing/relay.ts";
import type { Responder } from "./probing/responder.ts";
import type { SavedSelfDistrust, SelfDistrust } from "./probing/self-distrust.ts";
import type { SavedTcpPinger, TcpPinger } from "./probing/tcp-pinger.ts";
import type { SavedUdpWatch, UdpWatch } from "./probing/udp-watch.ts";

/** The parts of membership that have state. */
export interface MembershipParts {
  readonly table: MemberTable;
  readonly local: LocalMember;
  readonly suspicions: Suspicions;
  readonly forgotten: Forgotten;
  readonly gone: GoneMembers;
  readonly lost: LostMembers;
  readonly history: History;
  readonly health: LocalHealth;
  readonly aliveClaims: AliveClaims;
  readonly takeovers: Takeovers;
  readonly healer: Healer;
  readonly joins: Joins;
  readonly prober: Prober;
  readonly relay: Relay;
  readonly pings: Pings;
  readonly pathTrials: PathTrials;
  readonly pushPull: PushPull;
  readonly tcpPinger: TcpPinger;
  readonly udpWatch: UdpWatch;
  readonly responder: Responder;
  readonly gossiper: Gossiper;
  readonly commands: Commands;
  readonly selfDistrust: SelfDistrust;
}

export interface SavedParts {
  readonly table: SavedMemberTable;
  readonly isLeaving: boolean;
  readonly hasFirstState: boolean;
  readonly suspicions: SavedSuspicions;
  readonly forgotten: ReadonlyMap<string, Tombstone>;
  readonly gone: ReturnType<GoneMembers["save"]>;
  readonly lost: SavedLostMembers;
  readonly history: ReadonlyMap<string, readonly HistoryEntry[]>;
  readonly health: number;
  readonly claims: SavedAliveClaims;
  readonly takeovers: SavedTakeovers;
  readonly healer: SavedHealer;
  readonly joins: SavedJoins;
  readonly prober: SavedProber;
  readonly relay: SavedRelay;
  readonly pings: SavedPings;
  readonly pathTrials: SavedPathTrials;
  readonly pushPull: SavedPushPull;
  readonly tcpPinger: SavedTcpPinger;
  readonly udpWatch: SavedUdpWatch;
  readonly ackPayload: Uint8Array | undefined;
  readonly gossiper: SavedGossiper;
  readonly commands: SavedCommands;
  readonly selfDistrust: SavedSelfDistrust;
}

export function saveParts(parts: MembershipParts): SavedParts {
  return {
    table: parts.table.save(),
    isLeaving: parts.local.isLeaving,
    hasFirstState: parts.local.hasFirstState,
    suspicions: parts.suspicions.save(),
    forgotten: parts.forgotten.save(),
    gone: parts.gone.save(),
    lost: parts.lost.save(),
    history: parts.history.save(),
    health: parts.health.score,
    claims: parts.aliveClaims.save(),
    takeovers: parts.takeovers.save(),
    healer: parts.healer.save(),
    joins: parts.joins.save(),
    prober: parts.prober.save(),
    relay: parts.relay.save(),
    pings: parts.pings.save(),
    pathTrials: parts.pathTrials.save(),
    pushPull: parts.pushPull.save(),
    tcpPinger: parts.tcpPinger.save(),
    udpWatch: parts.udpWatch.save(parts.table.all()),
    ackPayload: parts.responder.ackPayload,
    gossiper: parts.gossiper.save(),
    commands: parts.commands.save(),
    selfDistrust: parts.selfDistrust.save(),
  };
}

export function restoreParts(parts: MembershipParts, saved: SavedParts): void {
  const { table } = parts;
  const find: FindMember = (name) => {
    const member = table.get(name);
    invariant(member !== undefined, `a part knows ${name}, the table does not`);
    return member;
  };
  table.restore(saved.table);
  parts.local.isLeaving = saved.isLeaving;
  parts.local.hasFirstState = saved.hasFirstState;
  parts.suspicions.restore(saved.suspicions, find);
  parts.forgotten.restore(saved.forgotten);
  parts.gone.restore(saved.gone);
  parts.lost.restore(saved.lost);
  parts.history.restore(saved.history);
  parts.health.restore(saved.health);
  parts.aliveClaims.restore(saved.claims);
  parts.takeovers.restore(saved.takeovers);
  parts.healer.restore(saved.healer);
  parts.joins.restore(saved.joins);
  parts.prober.restore(saved.prober, find);
  parts.relay.restore(saved.relay);
  parts.pings.restore(saved.pings);
  parts.pathTrials.restore(saved.pathTrials);
  parts.pushPull.restore(saved.pushPull);
  parts.tcpPinger.restore(saved.tcpPinger);
  parts.udpWatch.restore(saved.udpWatch, find);
  parts.responder.setAckPayload(saved.ackPayload);
  parts.gossiper.restore(saved.gossiper);
  parts.commands.restore(saved.commands);
  parts.selfDistrust.restore(saved.selfDistrust);
}
