/**
 * What it means if a node refuses packets of a sender.
 * @module
 */
import type { Finding, FindingCode } from "./finding.ts";
import { groupBy, hostOf, isThere } from "./groups.ts";
import type { NodeReport, ReportedRefusal } from "./report.ts";
import { namesOf, time } from "./words.ts";

/** Older observations do not count. */
export const RECENT_MS = 600_000;

export interface RefusalWords {
  readonly code: Extract<FindingCode, "label-differs" | "key-differs">;
  /** The second half of a sentence: `it has no label`. */
  readonly why: string;
  readonly cure: string;
}

const LABEL_CURE =
  "If the two belong together, give them the same label (`--label`). If not, nothing is wrong.";
const KEY_CURE =
  "Compare `hearsay keys list` on both. Install the key that is missing (`hearsay keys install`), on every node, " +
  "before any node uses it; or switch encryption on where it is off.";

const WORDS: Readonly<Record<string, string>> = {
  wrongLabel: "it has another label",
  missingLabel: "it has no label",
  unexpectedLabel: "it has a label, but the receiver has none",
  encrypted: "it is encrypted, but the receiver has no key",
  notEncrypted: "it is not encrypted",
  undecryptable: "none of its keys opens it",
  badPadding: "none of its keys opens it",
};

/** `undefined` for damaged or invalid packets. */
export function refusalWords(reason: string): RefusalWords | undefined {
  const why = Object.hasOwn(WORDS, reason) ? WORDS[reason] : undefined;
  if (why === undefined) return undefined;
  if (reason.endsWith("Label")) return { code: "label-differs", why, cure: LABEL_CURE };
  return { code: "key-differs", why, cure: KEY_CURE };
}

/** Recent refusals that keys or labels explain, the latest first. */
function telling(refusals: readonly ReportedRefusal[]): (ReportedRefusal & RefusalWords)[] {
  const recent = refusals.flatMap((refusal) => {
    const words = refusal.agoMs <= RECENT_MS && refusalWords(refusal.reason);
    return words ? [{ ...refusal, ...words }] : [];
  });
  // Earlier versions take one in 128 packets under another key for a plain one.
  const isChance = ({ reason, from, count }: ReportedRefusal): boolean =>
    reason === "notEncrypted" &&
    recent.some((one) => one.from === from && one.reason === "undecryptable" && one.count >= count);
  return recent.filter((refusal) => !isChance(refusal)).toSorted((a, b) => a.agoMs - b.agoMs);
}

/** A sentence for `explain`, if the node has lately refused the host of this address. */
export function refusalSentence(refusals: readonly ReportedRefusal[], address: string): string[] {
  const last = telling(refusals).find(({ from }) => from === hostOf({ address }));
  if (last === undefined) return [];
  const { agoMs, from, why, cure } = last;
  return [`${time(agoMs)} ago this node refused what its host ${from} sent: ${why}. ${cure}`];
}

/** One finding for the nodes that refuse the same senders for one reason; `refused` gets the names of the senders. */
export function refusalFindings(reports: readonly NodeReport[], refused: Set<string>): Finding[] {
  const stars = reports.flatMap((report) => {
    const all = telling(report.refusals);
    return groupBy(all, ({ why }) => why).map((alike) => {
      const senders = new Set(alike.map(({ from }) => senderAt(from, report, reports)));
      const [{ code, why, cure, agoMs }] = alike;
      return { code, why, cure, agoMs, name: report.name, senders: [...senders].toSorted() };
    });
  });
  return groupBy(stars, ({ why, senders }) => JSON.stringify([why, senders])).map((alike) => {
    const [{ code, why, cure, senders }] = alike;
    const names = alike.map(({ name }) => name);
    const agoMs = Math.min(...alike.map((star) => star.agoMs));
    for (const sender of senders) refused.add(sender);
    const sentence = `${namesOf(names)} refused what ${namesOf(senders)} sent, last ${time(agoMs)} ago: ${why}.`;
    return { code, about: [...names, ...senders], sentence, cure };
  });
}

/** The member on a host, if only one there can be the sender; else the host. A member that answers has the right key. */
function senderAt(
  host: string,
  { name: own, members, paths }: NodeReport,
  reports: readonly NodeReport[],
): string {
  const there = members.filter((member) => {
    if (member.name === own || member.state === "left" || hostOf(member) !== host) return false;
    const path = paths.find(({ name }) => name === member.name);
    const port = path?.stream ?? member.port;
    return !/answered|refused|silent/u.test(port ?? "") && !path?.packets.answered;
  });
  const alive = there.filter(isThere);
  const strangers = reports.filter((one) => {
    return hostOf(one) === host && !members.some(({ name }) => name === one.name);
  });
  const [known, other] = [alive, there, strangers].find((some) => some.length > 0) ?? [];
  return known !== undefined && other === undefined ? known.name : host;
}
