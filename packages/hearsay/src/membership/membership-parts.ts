/**
 * Makes the parts of membership and connects them.
 *
 *     parts                                        their effects
 *     Prober, Pings, PathTrials, TcpPinger         PingSender        probing/
 *     Relay                                        Responder
 *     AliveClaims, DeathClaims, Suspicions, …      NewsSender        claims/
 *     PushPull, Joins, Healer                      StateExchanges    exchange/
 *
 * A part has the rules and timers, and calls effects. The class beside it writes memberlist's
 * messages, and reports results to the part. A folder may import only from the folders above it in
 * this list. Calls in the other direction are callbacks, which this file supplies.
 * @module
 */
import type { Address, ProbeSeq } from "../kernel/index.ts";
import { AliveClaims } from "./claims/alive-claims.ts";
import { DeathClaims } from "./claims/death-claims.ts";
import { Gossiper } from "./claims/gossiper.ts";
import { NewsSender } from "./claims/news-sender.ts";
import { Suspicions } from "./claims/suspicion.ts";
import { Takeovers } from "./claims/takeovers.ts";
import { Transitions } from "./claims/transitions.ts";
import { Commands } from "./commands.ts";
import { resolveMembershipConfig } from "./config.ts";
import type { MembershipConfig } from "./config.ts";
import { CurrentCall } from "./current-call.ts";
import { checkAddressee } from "./exchange/addressee.ts";
import { Healer } from "./exchange/healer.ts";
import { Joins } from "./exchange/joins.ts";
import { PushPull } from "./exchange/push-pull.ts";
import { checkCluster, checkState } from "./exchange/state-check.ts";
import { StateExchanges } from "./exchange/state-exchanges.ts";
import { StateWriter } from "./exchange/state-stream.ts";
import { mergeVeto } from "./hooks.ts";
import { Forgotten } from "./members/forgotten.ts";
import { GoneMembers } from "./members/gone-members.ts";
import { History } from "./members/history.ts";
import { checkIncarnation, checkName, LocalMember } from "./members/local-member.ts";
import { LostMembers } from "./members/lost-members.ts";
import type { Member, StateMember } from "./members/member.ts";
import { MemberTable } from "./members/member-table.ts";
import { aliveClaimAt } from "./members/alive-claim.ts";
import type { MembershipInit } from "./membership-init.ts";
import { LocalHealth } from "./probing/local-health.ts";
import { PathTrials } from "./probing/path-trials.ts";
import { PingSender } from "./probing/ping-sender.ts";
import { Pings } from "./probing/pings.ts";
import { Prober } from "./probing/prober.ts";
import { Relay } from "./probing/relay.ts";
import { Responder } from "./probing/responder.ts";
import { SelfDistrust } from "./probing/self-distrust.ts";
import { TcpPinger } from "./probing/tcp-pinger.ts";
import { UdpWatch } from "./probing/udp-watch.ts";
import { Reachability } from "./probing/reachability.ts";
import type { MembershipParts } from "./saved-membership.ts";
import { ownVersions } from "./versions.ts";

/** All parts: those with state (`MembershipParts`), and the stateless ones. */
export interface MadeParts extends MembershipParts {
  readonly config: MembershipConfig;
  readonly call: CurrentCall;
  readonly deathClaims: DeathClaims;
  readonly pingSender: PingSender;
  readonly news: NewsSender;
  readonly exchanges: StateExchanges;
  readonly transitions: Transitions;
}

/** Numbers of all probes come from one sequence. */
interface ProbeSequence {
  nextSeq(): ProbeSeq;
}

type Members = Pick<MadeParts, "table" | "local" | "forgotten" | "gone" | "lost" | "history">;
type ClaimHandlers = Pick<
  MadeParts,
  "suspicions" | "transitions" | "takeovers" | "aliveClaims" | "deathClaims"
>;
type Probes = Pick<
  MadeParts,
  "health" | "prober" | "relay" | "pings" | "pathTrials" | "tcpPinger" | "udpWatch"
> & { readonly reachability: Reachability };
type Exchanging = Pick<MadeParts, "pushPull" | "joins" | "healer">;

/** memberlist's `UDPBufferSize` of 1400, less 16 bytes of margin. */
const DEFAULT_PACKET_BYTES = 1384;

/** @throws HearsayError `ERR_OPTION`, `ERR_META_TOO_LARGE` */
export function makeParts(
  init: MembershipInit,
  sequence: ProbeSequence,
  /** An ack has come over a stream. */
  acked: (seq: ProbeSeq) => void,
): MadeParts {
  const config = resolveMembershipConfig(init.config);
  const members = makeMembers(init, config);
  const { table, local, forgotten, gone, lost, history } = members;
  const handlers = makeClaimHandlers(init, config, members, sequence);
  const { suspicions, transitions, takeovers, aliveClaims, deathClaims } = handlers;
  const probes = makeProbes(init, config, members, sequence);
  const { health, reachability, prober, relay, pings, pathTrials, tcpPinger, udpWatch } = probes;
  const exchanging = makeExchanging(init, config, members, reachability, sequence);
  const { pushPull, joins, healer } = exchanging;

  // The fields are listed, here and below, because V8 makes a slow dictionary of an object that is
  // spread from several others. With a thousand nodes, that took a twentieth of all time.
  const call = new CurrentCall();
  const pingSender = new PingSender(config, init.packetBytes ?? DEFAULT_PACKET_BYTES, {
    call,
    table,
    local,
    reachability,
    udpWatch,
    tcpPinger,
    prober,
    pathTrials,
    nextSeq: () => sequence.nextSeq(),
    acked,
    unreachable: (target, round) => {
      deathClaims.handleUnreachable(target, round, call.now, news);
    },
  });
  const news: NewsSender = new NewsSender(config, {
    call,
    table,
    local,
    health,
    reachability,
    udpWatch,
    pingSender,
    aliveClaims,
    deathClaims,
    hastenExchange: (address) => pushPull.exchangeEarly(address, call.now, exchanges),
  });
  const exchanges: StateExchanges = new StateExchanges({
    call,
    table,
    local,
    aliveClaims,
    deathClaims,
    pushPull,
    joins,
    healer,
    prober,
    pingSender,
    news,
  });
  const { peers, ackPayload: defaultPayload } = init;
  const answering = { call, peers, table, local, relay, pingSender, defaultPayload };
  const responder = new Responder(answering);
  const excusing = [prober, relay, suspicions, takeovers, pings, pathTrials, pushPull];
  const selfDistrust = new SelfDistrust(config, health, excusing);
  const gossiper = new Gossiper(config, table);
  const commands = new Commands(config, init, {
    table,
    local,
    forgotten,
    gone,
    lost,
    transitions,
    prober,
    pings,
    pathTrials,
    pushPull,
    joins,
    healer,
    responder,
    news,
    pingSender,
    exchanges,
  });
  return {
    config,
    call,
    table,
    local,
    forgotten,
    gone,
    lost,
    history,
    suspicions,
    transitions,
    takeovers,
    aliveClaims,
    deathClaims,
    news,
    gossiper,
    health,
    prober,
    relay,
    pings,
    pathTrials,
    tcpPinger,
    udpWatch,
    selfDistrust,
    pingSender,
    responder,
    pushPull,
    joins,
    healer,
    exchanges,
    commands,
  };
}

function makeMembers(init: MembershipInit, config: MembershipConfig): Members {
  const { address, peers, now } = init;
  const name = checkName(init.name, config.maxNameBytes);
  const incarnation = checkIncarnation(init.firstIncarnation);
  const versions = ownVersions(init.applicationVersions, init.protocol);
  const table = new MemberTable(config, peers);
  const aliveClaim = aliveClaimAt(name, address, incarnation, versions);
  const local = new LocalMember(table.addSelf(aliveClaim, address, { type: "started" }, now));
  const forgotten = new Forgotten(config);
  const gone = new GoneMembers(config);
  const [lost, history] = [new LostMembers(config), new History(config)];
  return { table, local, forgotten, gone, lost, history };
}

function makeClaimHandlers(
  init: MembershipInit,
  config: MembershipConfig,
  members: Members,
  sequence: ProbeSequence,
): ClaimHandlers {
  const { peers, allows, admit, admitMerge, cluster } = init;
  const suspicions = new Suspicions(config);
  const transitions = new Transitions({ ...members, suspicions, peers });
  const takeovers = new Takeovers(config, sequence);
  const needs = {
    ...members,
    peers,
    suspicions,
    transitions,
    takeovers,
    allows,
    admit,
    admitMerge,
    cluster,
  };
  const aliveClaims = new AliveClaims(config, needs);
  const deathClaims = new DeathClaims(config, needs);
  return { suspicions, transitions, takeovers, aliveClaims, deathClaims };
}

function makeProbes(
  init: MembershipInit,
  config: MembershipConfig,
  { table, local }: Members,
  sequence: ProbeSequence,
): Probes {
  const health = new LocalHealth(config.awarenessMaxMultiplier);
  const reachability = new Reachability(init.peers, local);
  const nextSeq = (): ProbeSeq => sequence.nextSeq();
  const prober = new Prober(config, {
    health,
    nextTarget: (at, rng) => table.nextTarget(at, rng),
    relays: (target, count, rng) => {
      const chosen = table.relays(target, count, rng);
      return reachability.streamsOnly
        ? chosen.filter((one) => reachability.getsPackets(one))
        : chosen;
    },
    nextSeq,
  });
  const pathTrials = new PathTrials(config, {
    living: () => table.living,
    member: (other) => table.get(other),
    areStreamsOnly: (member) => reachability.areStreamsOnly(member),
    nextSeq,
  });
  const relay = new Relay(config, sequence);
  const pings = new Pings(config, sequence);
  const tcpPinger = new TcpPinger();
  const udpWatch = new UdpWatch();
  return { health, reachability, prober, relay, pings, pathTrials, tcpPinger, udpWatch };
}

function makeExchanging(
  init: MembershipInit,
  config: MembershipConfig,
  { table, local, lost }: Members,
  reachability: Reachability,
  sequence: ProbeSequence,
): Exchanging {
  const { name, versions } = local.member;
  const pushPull = new PushPull(config, {
    name,
    limits: config,
    living: () => table.living,
    isStreamsOnly: () =>
      reachability.streamsOnly && table.all().some((one) => !reachability.getsPackets(one)),
    exchangeTarget: (rng) => table.exchangeTarget(rng)?.address,
    openState: (join) => {
      const members = [...table.all()];
      const { maxStateRows } = config;
      const rows = join ? withLost(members, table, lost.rows(versions), maxStateRows) : members;
      return new StateWriter(rows, config.stateRowsPerWrite, join, init.applicationState?.());
    },
    check: (state, exchange) => {
      const { rows } = state;
      const at = (address: Address): Member | undefined => table.at(address);
      return (
        checkState(rows, table, config) ??
        checkAddressee(rows, exchange, { self: local.member, at }) ??
        checkCluster(rows, init.cluster) ??
        mergeVeto(state, exchange.address, init)
      );
    },
    member: (other) => table.get(other),
  });
  const healer = new Healer(config, {
    lost,
    hasSeeds: init.hasSeeds ?? false,
    alive: () => table.size,
    isAliveAt: (at) => table.at(at)?.state === "alive",
    nextSeq: () => sequence.nextSeq(),
  });
  return { pushPull, joins: new Joins(config), healer };
}

/** All known members, and lost ones that are no longer in the table: they may have to refute. */
function withLost(
  members: readonly Member[],
  table: MemberTable,
  lost: readonly StateMember[],
  maxRows: number,
): StateMember[] {
  const others = lost.filter(({ aliveClaim }) => table.get(aliveClaim.node) === undefined);
  return [...members, ...others.slice(0, Math.max(0, maxRows - members.length))];
}
