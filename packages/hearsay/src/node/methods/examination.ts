/**
 * Examines a node and its network paths to other members, and produces a `NodeReport` for a
 * diagnosis. The report has three sources:
 *
 * - A path trial to each member, a few at a time. Where large packets are lost, smaller sizes are
 *   tried.
 * - A connection attempt to each dead member that the member table has forgotten.
 * - The name conflicts, refusals and pauses that the node has recorded.
 * @see cluster/diagnosis/api/diagnose.ts, docs/troubleshooting.md#doctor
 * @module
 */
import { reportOf, SAFE_PACKET_BYTES } from "../../cluster/diagnosis/api/index.ts";
import type { NodeReport, ReportedCondition } from "../../cluster/diagnosis/api/index.ts";
import type { TriedPort } from "../../runtime/driver/driver.ts";
import { HearsayError, NO_CHANNELS } from "../../core/kernel/index.ts";
import {
  channelsIn,
  clusterIn,
  namesTwoClusters,
  resolveMembershipConfig,
} from "../../gossip/swim/index.ts";
import type { MembershipOptions, MemberView, PathTried } from "../../gossip/swim/index.ts";
import type { Clock } from "../../runtime/host/clock.ts";
import type { Lifecycle } from "../lifecycle/lifecycle.ts";
import { databaseClusterIn } from "../machine/database-clusters.ts";
import type { RunningNode } from "../running/running-node.ts";
import { paced, nextTurn } from "../../runtime/calls/pacing.ts";

// This many tests are enough to show a pattern, and finish within seconds.
/**
 * The number of members that `examine` tests. In a larger cluster, half of the tests are reserved
 * for suspect and dead members, and the rest go to an even sample of the other members.
 */
const MAX_TRIED = 64;
// According to RFC 6298, section 2, the first retransmission timeout is 1 s and then doubles.
/** The timeout covers TCP's own retransmissions after one and three seconds. */
const CONNECT_TIMEOUT_MS = 4000;
// The list is short, because each failed trial takes seconds.
/** The packet sizes that common tunnels allow, in descending order. */
const PACKET_SIZES = [1350, 1200, 1000, 800, SAFE_PACKET_BYTES];
/** Pings have no checksum, so they are this much smaller than other packets. */
const CHECKSUM_BYTES = 5;
// The time is limited because a person is waiting for `hearsay doctor`.
/** After this time, no further packet size is tried. */
const MEASURE_MS = 15_000;
// Each further member would cost that delay again, and add to the backlog that causes it.
/** After a timer has been this late, `examine` tests and asks no further member. */
const OVERLOADED_MS = 10_000;

/**
 * Returns the node's current knowledge, together with the results of path trials to other members.
 * The trials take several seconds.
 */
export async function examine(
  life: Lifecycle,
  clock: Clock,
  options: MembershipOptions,
): Promise<NodeReport> {
  const node = life.need();
  const { membership, machine, seeds, driver } = node;
  const began = clock.now();
  const isOverloaded = (): boolean => (driver.troubles.wokenAt(OVERLOADED_MS) ?? began) > began;
  const degradedBefore = membership.degradedMembers();
  const report = await examinePaths({ life, node, clock, options, isOverloaded });
  await nextTurn(clock);
  const isLarge = membership.memberCount > MAX_TRIED;
  const work = life.subsystems.need("work");
  const failingJobs = await work.failingJobsOf(report.name);
  const { capacities } = life.subsystems;
  const nearlyFull = await capacities.nearlyFullAt(report.name);
  const conditions = await life.subsystems.conditions.at(report.name);
  // Ask reachable suspects separately, because a slow member is often suspect and only alive
  // members are asked below.
  const suspects = report.paths.filter(({ name, stream }) => {
    return stream === "answered" && membership.member(name)?.state === "suspect";
  });
  const ofSuspects = Promise.all(suspects.map(({ name }) => life.subsystems.conditions.at(name)));
  const halts = await life.subsystems.need("halts").gather(MAX_TRIED, (names, ask) =>
    paced(names, clock, async (name) => {
      if (isOverloaded()) return;
      // A request to a Serf agent fails immediately, so without yielding all such requests would
      // run in one event-loop iteration.
      if (isLarge) await nextTurn(clock);
      const [jobs, full, own] = await Promise.all([
        work.failingJobsOf(name),
        capacities.nearlyFullAt(name),
        life.subsystems.conditions.at(name),
        ask(name),
      ]);
      failingJobs.push(...jobs);
      nearlyFull.push(...full);
      conditions.push(...own);
    }),
  );
  conditions.push(...(await ofSuspects).flat(), ...clusterConditions(membership.members()));
  const { maps } = life.subsystems;
  // A flapping member may have been declared dead during the trials.
  const degraded = [
    ...membership.degradedMembers(),
    ...degradedBefore.filter(({ name }) => membership.member(name)?.state === "dead"),
  ];
  return {
    ...report,
    // A pause that has cut the survey short must be in the report.
    pauses: driver.troubles.pauses(clock.now()),
    snapshots: maps?.snapshots?.troubles ?? [],
    brokenLinks: machine.brokenLinks(),
    halts,
    ...(failingJobs.length > 0 && { failingJobs }),
    ...(degraded.length > 0 && { degraded }),
    seeds: seeds.failed.slice(0, MAX_TRIED),
    ...(nearlyFull.length > 0 && { nearlyFull }),
    ...(conditions.length > 0 && { conditions }),
    clockOffMs: maps?.clockOffMs ?? 0,
  };
}

interface Examined {
  readonly life: Lifecycle;
  readonly node: RunningNode;
  readonly clock: Clock;
  readonly options: MembershipOptions;
  readonly isOverloaded: () => boolean;
}

async function examinePaths(examined: Examined): Promise<NodeReport> {
  const { clock } = examined;
  const { membership, driver } = examined.node;
  const began = clock.now();
  const own = membership.local.name;
  const members = [...membership.members(), ...membership.gone(began)];
  const others = members.filter(({ name, state }) => name !== own && state !== "left");
  const alive = others.filter(({ state }) => state === "alive");
  const taken = new Set(alive.map(({ address }) => address));
  const notAlive = sample(
    others.filter(({ state }) => state !== "alive"),
    Math.max(MAX_TRIED / 2, MAX_TRIED - alive.length),
  );
  const trials: PathTried[] = [];
  const ports = new Map<string, TriedPort | undefined>();
  const chosen = [...notAlive, ...sample(alive, MAX_TRIED - notAlive.length)];
  // Only a large cluster needs to yield to the event loop here.
  if (others.length > MAX_TRIED) await nextTurn(clock);
  const foreign = new Set<string>();
  const stalled = new Set<string>();
  await paced(chosen, clock, async (member) => {
    if (examined.isOverloaded()) return;
    const { name, address, state } = member;
    const trial = await tried(examined, name, 0);
    if (trial !== undefined) trials.push(trial);
    // If another member has taken over the address, connecting to the port shows nothing about this
    // member.
    else if (!taken.has(address)) ports.set(name, await driver.knock(address, CONNECT_TIMEOUT_MS));
    // Only hearsay nodes are tested for stalls, because Serf and memberlist would log the test as
    // an error.
    const isTestable = trial?.stream === "answered" && channelsIn(member.meta) !== NO_CHANNELS;
    if (isTestable && (await driver.paths.isStalled(address))) return void stalled.add(name);
    const isRunning = trial?.stream === "answered" || ports.get(name) === "open";
    // Member lists are expensive to fetch in a large cluster, so there a member is checked only if
    // it is not alive. A state exchange must then have detected the other cluster name first.
    const isCheap = state !== "alive" || others.length <= MAX_TRIED;
    if (isRunning && isCheap && (await isInOtherCluster(examined, member))) foreign.add(name);
  });
  const sizes = await fittingSizes(
    examined,
    trials.filter(({ name }) => !stalled.has(name)),
  );
  const report = reportOf(membership, driver.troubles, trials, members, clock.now());
  return {
    ...report,
    examinedMs: clock.now() - began,
    members: report.members.map((member) => {
      if (foreign.has(member.name)) Object.assign(member, { isInOtherCluster: true });
      const port = ports.get(member.name);
      return port === undefined ? member : Object.assign(member, { port });
    }),
    paths: report.paths.map((path) => {
      if (stalled.has(path.name)) return Object.assign(path, { isStalled: true });
      const fittingBytes = sizes.get(path.name);
      return fittingBytes === undefined ? path : Object.assign(path, { fittingBytes });
    }),
  };
}

/**
 * Pings carry no cluster name, so this function requests the member's list, under the cluster name
 * that the member last had.
 */
async function isInOtherCluster({ node, options }: Examined, member: MemberView): Promise<boolean> {
  if (clusterIn(member.meta) === undefined) return false;
  const config = { ...resolveMembershipConfig(options), streamTimeoutMs: CONNECT_TIMEOUT_MS };
  return node.memberLists.read(member, config).then(
    () => false,
    (error: Error) => namesTwoClusters(error.message),
  );
}

/**
 * Returns the cluster names of the members that have a database, if those names differ. The names
 * come from metadata, so they are available even on a node without a database.
 */
function clusterConditions(members: Iterable<MemberView>): ReportedCondition[] {
  const byCluster = new Map<string, ReportedCondition[]>();
  for (const { name: member, state, meta } of members) {
    const name = state === "alive" || state === "suspect" ? databaseClusterIn(meta) : undefined;
    if (name === undefined) continue;
    const alike = byCluster.get(name) ?? [];
    if (alike.length < MAX_TRIED) alike.push({ member, kind: "cluster", name });
    byCluster.set(name, alike);
  }
  return byCluster.size > 1 ? [...byCluster.values()].flat() : [];
}

function sample(all: readonly MemberView[], count: number): MemberView[] {
  return all.filter((_, at) => (at * count) % all.length < count);
}

/**
 * Finds a packet size that gets through, for each path that loses only large packets. A size that
 * has failed on one path is not tried on the others.
 */
async function fittingSizes(
  examined: Examined,
  trials: readonly PathTried[],
): Promise<Map<string, number>> {
  const { clock } = examined;
  const { packetBytes } = examined.node;
  const end = clock.now() + MEASURE_MS;
  const sizes = PACKET_SIZES.filter((size) => size < packetBytes - CHECKSUM_BYTES);
  const fitting = new Map<string, number>();
  for (const { name, packets, largePackets } of trials) {
    if (2 * packets.answered < (packets.sent || 1) || largePackets.answered > 0) continue;
    while (!fitting.has(name) && clock.now() < end) {
      const [size = 0] = sizes;
      const trial =
        size > 0 ? await tried(examined, name, packetBytes - CHECKSUM_BYTES - size) : undefined;
      if (size === 0 || trial?.largePackets.answered) fitting.set(name, size);
      else if (trial?.packets.answered) sizes.shift();
      else break;
    }
  }
  return fitting;
}

async function tried(
  { life }: Examined,
  name: string,
  lessBytes: number,
): Promise<PathTried | undefined> {
  try {
    return await life.request<PathTried>("membership", (id) => ({
      type: "tryPath",
      id,
      name,
      lessBytes,
    }));
  } catch (error) {
    if (error instanceof HearsayError && error.code === "ERR_UNKNOWN_MEMBER") return undefined;
    throw error;
  }
}
