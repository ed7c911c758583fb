/**
 * The findings for senders whose packets a node refuses.
 * @module
 */
import type { Finding } from "./finding.ts";
import { groupBy, hostOf, isLive } from "./groups.ts";
import { REJECTIONS } from "./paths.ts";
import type { NodeReport } from "./report.ts";
import type { ReportedRefusal } from "../../../runtime/driver/recent-troubles.ts";
import { namesOf, time } from "./format.ts";
import type { RefusalDescription } from "../../../runtime/driver/refusal-reasons.ts";
import { describeRefusal } from "../../../runtime/driver/refusal-reasons.ts";
import { RECENT_MS } from "../../../runtime/driver/recent-troubles.ts";

interface Sender {
  /** The sender's name, address or host. */
  readonly name: string;
  /** The dead member that had the sender's address. */
  readonly dead?: string | undefined;
  readonly isGuess?: true;
}

/** Returns the recent refusals that differing keys or labels explain, with the latest first. */
function relevantRefusals(
  refusals: readonly ReportedRefusal[],
): (ReportedRefusal & RefusalDescription)[] {
  const recent = refusals.flatMap((refusal) => {
    const described = refusal.agoMs <= RECENT_MS && describeRefusal(refusal.reason);
    return described ? [{ ...refusal, ...described }] : [];
  });
  return recent.toSorted((a, b) => a.agoMs - b.agoMs);
}

/**
 * Returns a sentence for `explain` if the node has recently refused traffic from the host of this
 * address.
 */
export function refusalSentence(refusals: readonly ReportedRefusal[], address: string): string[] {
  const ofHost = relevantRefusals(refusals).filter(({ from }) => from === hostOf({ address }));
  const own = ofHost.find((refusal) => isFrom(refusal, address));
  const last = own ?? ofHost[0];
  if (last === undefined) return [];
  const { agoMs, from, why, remedy } = last;
  const doubt = own ? "" : " Any process there may be the sender.";
  return [
    `${time(agoMs)} ago this node refused traffic from the member's host ${from}: ${why}.${doubt} ${remedy}`,
  ];
}

/**
 * Returns one finding for all nodes that refuse the same senders for the same reason. It adds the
 * senders, and the dead members that they have replaced, to `refused`.
 */
export function refusalFindings(reports: readonly NodeReport[], refused: Set<string>): Finding[] {
  const groups = reports.flatMap((report) => {
    const all = relevantRefusals(report.refusals);
    return groupBy(all, ({ why }) => why).map((alike) => {
      const found = alike.flatMap((refusal) => sendersOf(refusal, all, report, reports));
      const senders = [...new Set(found.map(({ name }) => name))].toSorted();
      return Object.assign({ name: report.name, senders, found }, alike[0]);
    });
  });
  return groupBy(groups, ({ why, senders }) => JSON.stringify([why, senders])).map((alike) => {
    const [{ code, reason, why, remedy, senders }] = alike;
    const names = alike.map(({ name }) => name);
    const agoMs = Math.min(...alike.map((group) => group.agoMs));
    const found = alike.flatMap((group) => group.found);
    for (const { name, dead = name } of found) refused.add(name).add(dead);
    const shown = senders.map((name) => {
      return found.some((one) => one.name === name && !one.isGuess) ? name : `the host of ${name}`;
    });
    const sentence = `${namesOf(names)} refused traffic from ${namesOf(shown)}, most recently ${time(agoMs)} ago: ${why}.${predecessorsOf(found)}`;
    const isOfKeys = code === "key-differs" && reason !== "noHandshake";
    const hint = isOfKeys
      ? " On agents, `hearsay keys list` shows the fingerprints to compare."
      : "";
    return { code, about: [...names, ...senders], sentence, cure: remedy + hint };
  });
}

/**
 * Returns a sentence about the dead members that the senders have replaced. Their deaths get no
 * separate finding, because a restart with a wrong key looks the same.
 */
function predecessorsOf(senders: readonly Sender[]): string {
  const names = senders.flatMap(({ name, dead = name }) => (dead === name ? [] : dead));
  const dead = [...new Set(names)].toSorted();
  if (dead.length === 0) return "";
  return ` The sender is a new process: ${namesOf(dead)} ran there before, and ${dead.length > 1 ? "are" : "is"} dead.`;
}

function isFrom({ ports }: ReportedRefusal, address: string): boolean {
  return ports?.some((port) => address.endsWith(`:${port}`)) === true;
}

/**
 * Identifies the senders of refused traffic. A host can run several members and other processes, so
 * a member counts as the sender only if the data came from its port, or if it rejected a path test.
 * Otherwise, the host is named. A dead member is never the sender, because any new node may have
 * taken its address.
 */
function sendersOf(
  refusal: ReportedRefusal & RefusalDescription,
  all: readonly (ReportedRefusal & RefusalDescription)[],
  { name: own, members, paths }: NodeReport,
  reports: readonly NodeReport[],
): readonly Sender[] {
  const { from: host, why } = refusal;
  const there = members.filter((member) => member.state !== "left" && hostOf(member) === host);
  // Exclude members that answer, because they have the right key, and members that have exited or
  // are paused, because they send nothing.
  const candidates = there.flatMap(({ name, address, port, state }) => {
    const { stream = port ?? "", packets } = paths.find((path) => path.name === name) ?? {};
    const hasSuccessor =
      state === "dead" && there.some((one) => one.address === address && isLive(one));
    const isExcluded = /answered|refused|silent|taken/u.test(stream) || packets?.answered;
    return name === own || hasSuccessor || isExcluded ? [] : { name, address, stream, state };
  });
  // If the host was refused for several reasons, a rejected path test does not show which reason
  // applies to the member.
  const hasOneReason = all.every((other) => other.from !== host || other.why === why);
  const proven = candidates.filter(({ address, stream }) => {
    return isFrom(refusal, address) || (hasOneReason && REJECTIONS.test(stream));
  });
  if (proven.length > 0) {
    return proven.map(({ name, address, state }) => {
      if (state !== "dead") return { name };
      return { name: reports.find((one) => one.address === address)?.name ?? address, dead: name };
    });
  }
  const only = there.length === 1 ? candidates[0] : undefined;
  if (only !== undefined && only.state !== "dead") return [{ name: only.name, isGuess: true }];
  const live = new Set(members.filter(isLive).map(({ name }) => name));
  const unjoined = reports.filter((one) => {
    const hasTrouble = one.seeds.length || relevantRefusals(one.refusals).length;
    return hasTrouble && hostOf(one) === host && !live.has(one.name);
  });
  return [
    { name: (unjoined.length === 1 ? unjoined[0]?.name : undefined) ?? host, dead: only?.name },
  ];
}
