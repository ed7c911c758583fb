/**
 * What it means if a node refuses packets of a sender.
 * @module
 */
import type { Finding } from "./finding.ts";
import { groupBy, hostOf, isLive } from "./groups.ts";
import { REJECTIONS } from "./paths.ts";
import type { NodeReport } from "./report.ts";
import type { ReportedRefusal } from "../../../runtime/driver/recent-troubles.ts";
import { isMisread } from "./reports-0.2.ts";
import { namesOf, time } from "./format.ts";
import type { RefusalDescription } from "../../../runtime/driver/refusal-reasons.ts";
import { describeRefusal } from "../../../runtime/driver/refusal-reasons.ts";
import { RECENT_MS } from "../../../runtime/driver/recent-troubles.ts";

interface Sender {
  /** A name, an address or a host. */
  readonly name: string;
  /** The dead member that had the sender's address. */
  readonly dead?: string | undefined;
  readonly isGuess?: true;
}

/** Recent refusals that keys or labels explain, the latest first. */
function relevantRefusals(
  refusals: readonly ReportedRefusal[],
): (ReportedRefusal & RefusalDescription)[] {
  const recent = refusals.flatMap((refusal) => {
    const described = refusal.agoMs <= RECENT_MS && describeRefusal(refusal.reason);
    return described ? [{ ...refusal, ...described }] : [];
  });
  return recent
    .filter((refusal) => !isMisread(refusal, recent))
    .toSorted((a, b) => a.agoMs - b.agoMs);
}

/** A sentence for `explain`, if the node has lately refused the host of this address. */
export function refusalSentence(refusals: readonly ReportedRefusal[], address: string): string[] {
  const ofHost = relevantRefusals(refusals).filter(({ from }) => from === hostOf({ address }));
  const own = ofHost.find((refusal) => isFrom(refusal, address));
  const last = own ?? ofHost[0];
  if (last === undefined) return [];
  const { agoMs, from, why, cure } = last;
  const doubt = own ? "" : " Any process there may be the sender.";
  return [
    `${time(agoMs)} ago this node refused traffic from the member's host ${from}: ${why}.${doubt} ${cure}`,
  ];
}

/** One finding for the nodes that refuse the same senders for one reason; `refused` gets the senders, and the dead members that they have replaced. */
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
    const [{ code, reason, why, cure, senders }] = alike;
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
    return { code, about: [...names, ...senders], sentence, cure: cure + hint };
  });
}

/** These deaths get no finding of their own, because a restart with a wrong key looks the same. */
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
 * A host can run several members, and other processes. So a member is the sender only if the data came from its port, or if it has
 * rejected a trial. Otherwise the sender is the host. A dead member is never the sender, because any new node may have its address.
 */
function sendersOf(
  refusal: ReportedRefusal & RefusalDescription,
  all: readonly (ReportedRefusal & RefusalDescription)[],
  { name: own, members, paths }: NodeReport,
  reports: readonly NodeReport[],
): readonly Sender[] {
  const { from: host, why } = refusal;
  const there = members.filter((member) => member.state !== "left" && hostOf(member) === host);
  // A member that answers has the right key, and one that has ended or stands still sends nothing.
  const candidates = there.flatMap(({ name, address, port, state }) => {
    const { stream = port ?? "", packets } = paths.find((path) => path.name === name) ?? {};
    const hasSuccessor =
      state === "dead" && there.some((one) => one.address === address && isLive(one));
    const isExcluded = /answered|refused|silent|taken/u.test(stream) || packets?.answered;
    return name === own || hasSuccessor || isExcluded ? [] : { name, address, stream, state };
  });
  // A rejected trial does not show which of several reasons is the member's.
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
    const hasTrouble = one.seeds?.length || relevantRefusals(one.refusals).length;
    return hasTrouble && hostOf(one) === host && !live.has(one.name);
  });
  return [
    { name: (unjoined.length === 1 ? unjoined[0]?.name : undefined) ?? host, dead: only?.name },
  ];
}
