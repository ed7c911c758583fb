/** The directory's limits grow with the cluster. */
import { expect, test } from "vitest";
import { PeerTable } from "../../core/composition/peer-table.ts";
import { channelBit, HAS_DIRECTORY } from "../../core/kernel/index.ts";
import type { Address, ChannelSet, Instant } from "../../core/kernel/index.ts";
import { MemberRing } from "./member-ring.ts";
import { MissingRows } from "./missing-rows.ts";
import { Newcomers } from "./newcomers.ts";
import { PacedPosts } from "./paced-posts.ts";
import { DirectoryTable } from "./table.ts";
import type { DirectoryContext } from "./wire.ts";

const NOW = 0 as Instant;
const CONTEXT = { now: NOW, effects: { signalDirectory() {} } } as unknown as DirectoryContext;

function ringOf(size: number) {
  const peers = new PeerTable();
  const ring = new MemberRing("self", peers, () => "");
  const members = Array.from({ length: size }, (_, i) => {
    const peer = peers.intern(`m${i}`, `10.0.0.1:${i + 1}` as Address);
    peers.setChannels(peer, channelBit(HAS_DIRECTORY) as ChannelSet);
    ring.add(peer);
    return { member: `m${i}`, peer };
  });
  return { ring, members };
}

const rowOf = (member: string) => ({ member, run: 2, version: 2, keys: ["tnews"] });

test("the rows of 3,000 partitioned members are kept, and those of at most 1,024 strangers", () => {
  const { ring, members } = ringOf(3000);
  const table = new DirectoryTable(ring);
  for (const { member } of members) table.replace(rowOf(member), CONTEXT);
  for (const { member, peer } of members) {
    table.detach(member, true, CONTEXT);
    ring.remove(peer);
  }
  for (let i = 0; i < 1024; i++) table.replace(rowOf(`stranger ${i}`), CONTEXT);
  expect(table.versionOf("m0")).toBe(2);
  table.replace(rowOf("one too many"), CONTEXT);
  expect([table.versionOf("m0"), table.versionOf("m1")]).toEqual([0, 2]);
});

test.for([
  { strangers: 1024, isFetched: true },
  { strangers: 1025, isFetched: false },
])("early versions of 3,000 partitioned members and $strangers strangers", (given) => {
  const { ring, members } = ringOf(3000);
  const missing = new MissingRows(ring, new DirectoryTable(ring), new PacedPosts());
  const { member, peer } = members[0]!;
  for (const one of members) ring.remove(one.peer);
  for (const one of members) missing.note(rowOf(one.member), peer, NOW);
  for (let i = 0; i < given.strangers; i++) missing.note(rowOf(`stranger ${i}`), peer, NOW);
  ring.add(peer);
  missing.onUp(member, NOW);
  expect(missing.deadline < Infinity).toBe(given.isFetched);
});

test.for([
  [30, 2000],
  [500, 2000],
  [2000, 8000],
] as const)("among %i members, a newcomer waits %i ms to hear of another", ([size, waitMs]) => {
  const newcomers = new Newcomers(ringOf(size).ring);
  newcomers.beginMulticast({ ...rowOf("self"), base: 0, closed: [] });
  newcomers.onIntroduced("other", NOW);
  expect(newcomers.deadline).toBe(waitMs);
});
