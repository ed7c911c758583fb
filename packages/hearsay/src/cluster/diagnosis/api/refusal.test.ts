/** Which process of a host has sent refused packets. */
import { expect, test } from "vitest";
import type { Address, Instant } from "../../../core/kernel/index.ts";
import { diagnose } from "./diagnose.ts";
import { RecentTroubles } from "../../../runtime/driver/recent-troubles.ts";
import { refusalSentence } from "./refusal.ts";
import type { ReportedMember, TriedPath, TriedStream } from "./report.ts";
import { QUIET } from "./test/quiet-report.ts";

const at = (port: number): Address => `10.0.0.2:${port}` as Address;
const NONE = { sent: 10, answered: 0 };

function refusalsOf(...senders: (readonly [reason: string, port: number])[]) {
  const troubles = new RecentTroubles();
  for (const [reason, port] of senders) troubles.refused(reason, at(port), 0 as Instant);
  return troubles.refusals(0 as Instant);
}

/** Members `m1`, `m2`, … have the ports 1, 2, … of one host. An `open` one has been dead too long for a trial. */
function sentences(
  streams: (TriedStream | "open")[],
  ...senders: Parameters<typeof refusalsOf>
): string[] {
  const members: ReportedMember[] = [];
  const paths: TriedPath[] = [];
  for (const [i, stream] of streams.entries()) {
    const who = { name: `m${i + 1}`, address: at(i + 1) };
    const packets = stream === "answered" ? { sent: 10, answered: 10 } : NONE;
    const member = { ...who, agoMs: 0, tags: {} };
    members.push(
      stream === "open"
        ? { ...member, state: "dead", port: stream }
        : { ...member, state: "alive" },
    );
    if (stream === "open") continue;
    paths.push({ ...who, packets, largePackets: packets, rttMs: undefined, stream, heard: false });
  }
  const own = {
    name: "a",
    address: "10.0.0.1:1" as Address,
    ...QUIET,
  };
  const report = { ...own, members, paths, refusals: refusalsOf(...senders) };
  return diagnose({ reports: [report], silent: [] })
    .map(
      ({ code, about, sentence }) =>
        /^a refused traffic from (.*), most recently/u.exec(sentence)?.[1] ??
        `${code} ${about.join()}`,
    )
    .toSorted();
}

test("a stopped member is not blamed for the wrong key of an unknown peer on its host", () => {
  const unknownPeer = ["undecryptable", 40_000] as const;
  expect(sentences(["taken"], unknownPeer)).toEqual(["10.0.0.2", "process-stuck m1"]);
  expect(sentences(["open", "answered"], unknownPeer)).toEqual(["10.0.0.2", "member-dead m1"]);
});

test("the port, or a rejected trial, shows which members of a host have the wrong key", () => {
  expect(sentences(["open", "open", "answered"], ["undecryptable", 2])).toEqual([
    "10.0.0.2:2",
    "member-dead m1",
  ]);
  expect(sentences(["taken", "undecryptable", "undecryptable"], ["undecryptable", 9])).toEqual([
    "m2, m3",
    "process-stuck m1",
  ]);
});

test("two members of a host with different faults get one reason each", () => {
  expect(sentences(["undecryptable", "closed"], ["undecryptable", 1], ["wrongLabel", 2])).toEqual([
    "m1",
    "m2",
  ]);
});

test("without evidence, the only member of a host is not called the sender", () => {
  expect(sentences(["malformed"], ["undecryptable", 40_000], ["wrongLabel", 40_001])).toEqual([
    "the host of m1",
    "the host of m1",
  ]);
  expect(sentences(["open"], ["undecryptable", 40_000])).toEqual(["10.0.0.2"]);
});

test("explain says when another process of the host may be the sender", () => {
  const refusals = refusalsOf(["undecryptable", 2]);
  expect(refusalSentence(refusals, at(1)).join()).toContain("Any process there may be the sender");
  expect(refusalSentence(refusals, at(2)).join()).toMatch(/decrypts it\. Give both/u);
});
