/** What is said of what was seen, case by case: the observations are made up here, and made by faults in sim and interop. */
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import type { Address } from "../../../core/kernel/index.ts";
import { diagnose } from "./diagnose.ts";
import { FINDING_CODES } from "./finding.ts";
import { RECENT_MS } from "../../../runtime/driver/recent-troubles.ts";
import type { NodeReport, ReportedHalt, TriedPath } from "./report.ts";
import { QUIET } from "./test/quiet-report.ts";

const addressOf = (name: string): Address => `10.0.0.${name.charCodeAt(0) - 96}:7946` as Address;

const ALL = { sent: 10, answered: 10 };
const NONE = { sent: 10, answered: 0 };

function path(name: string, changes: Partial<TriedPath> = {}): TriedPath {
  const well = {
    packets: ALL,
    largePackets: ALL,
    rttMs: 1,
    stream: "answered",
    heard: true,
  } as const;
  return { name, address: addressOf(name), ...well, ...changes };
}

function report(name: string, changes: Partial<NodeReport> = {}): NodeReport {
  const members = ["a", "b", "c"].map((each) => {
    return { name: each, address: addressOf(each), state: "alive" as const, agoMs: 0, tags: {} };
  });
  return { name, address: addressOf(name), members, ...QUIET, ...changes };
}

/** `code about…` of what these say. */
function found(...reports: NodeReport[]): string[] {
  return diagnose({ reports, silent: [] }).map(({ code, about }) => `${code} ${about.join(" ")}`);
}

const tried = (changes: Partial<TriedPath>): string[] => {
  return found(report("a", { paths: [path("b", changes)] }));
};
const silent = (changes: Partial<TriedPath>): string[] => {
  return tried({ packets: NONE, largePackets: NONE, heard: false, ...changes });
};

describe("a path that was tried", () => {
  test("is well when all is answered, and when most is", () => {
    expect(tried({})).toEqual([]);
    expect(tried({ packets: { sent: 10, answered: 5 } })).toEqual([]);
  });

  test("packets that are answered tell of the stream, of their size and of their number", () => {
    expect(tried({ stream: "silent" })).toEqual(["tcp-blocked a b"]);
    expect(tried({ stream: "refused" })).toEqual(["tcp-blocked a b"]);
    expect(tried({ largePackets: NONE })).toEqual(["packets-cut a b"]);
    expect(tried({ packets: { sent: 10, answered: 4 } })).toEqual(["packets-lost a b"]);
  });

  test("silence is told by how far the stream got, and by whether the other was heard", () => {
    expect(silent({})).toEqual(["udp-blocked a b"]);
    expect(silent({ heard: true })).toEqual(["udp-one-way b a"]);
    expect(silent({ stream: "silent", heard: true })).toEqual(["one-way a b"]);
    expect(silent({ stream: "silent" })).toEqual(["unreachable a b"]);
    expect(silent({ stream: "taken" })).toEqual(["process-stuck b"]);
    expect(silent({ stream: "refused" })).toEqual(["unreachable b"]);
    expect(silent({ stream: "closed" })).toEqual(["duplicate-address b"]);
    expect(silent({ stream: "undecryptable" })).toEqual(["key-differs a b"]);
  });

  test("the other end's report tells which way gets lost, and both ends' findings are one", () => {
    const blocked = { packets: NONE, largePackets: NONE, heard: false };
    const a = report("a", { paths: [path("b", blocked)] });
    expect(found(a, report("b", { paths: [path("a", blocked)] }))).toEqual(["udp-blocked a b"]);
    const hears = report("b", { paths: [path("a", { ...blocked, heard: true })] });
    expect(found(a, hears)).toEqual(["udp-one-way a b"]);
  });

  test("where there is no UDP on purpose, only the stream speaks", () => {
    const none = { packets: { sent: 0, answered: 0 }, largePackets: { sent: 0, answered: 0 } };
    expect(tried({ ...none, heard: false })).toEqual([]);
    expect(tried({ ...none, heard: false, stream: "taken" })).toEqual(["process-stuck b"]);
    expect(tried({ ...none, heard: false, stream: "silent" })).toEqual(["unreachable a b"]);
  });

  test("a dead member's successor at its address is no mistake", () => {
    const members = [
      { name: "b", address: addressOf("b"), state: "dead" as const, agoMs: 0, tags: {} },
    ];
    const closed = path("b", { packets: NONE, largePackets: NONE, heard: false, stream: "closed" });
    expect(found(report("a", { members, paths: [closed] }))).toEqual(["member-dead b"]);
  });
});

describe("a node's own troubles", () => {
  test("pauses, conflicts and refusals count while they are recent", () => {
    const at = (agoMs: number): string[] => {
      const refusals = [
        { reason: "wrongLabel", from: "10.0.0.9", count: 3, agoMs },
        { reason: "undecryptable", from: "10.0.0.2", count: 1, agoMs },
        { reason: "badChecksum", from: "10.0.0.2", count: 1, agoMs },
      ];
      const claimed = addressOf("z");
      const conflicts = [{ name: "c", address: addressOf("c"), claimed, agoMs }];
      return found(report("a", { refusals, conflicts, pauses: [{ ms: 600, agoMs }] }));
    };
    expect(at(RECENT_MS)).toEqual([
      "loop-blocked a",
      "duplicate-name c",
      "label-differs a 10.0.0.9",
      // An address of a member is replaced by its name.
      "key-differs a b",
    ]);
    expect(at(RECENT_MS + 1)).toEqual([]);
  });

  test("a member that has restarted with another cluster name is one finding", () => {
    const members = Array.from(report("a").members, (one) => ({
      ...one,
      isInOtherCluster: one.name === "b",
    }));
    const seeds = [{ address: addressOf("a"), reason: "remoteError" }];
    const alone = report("b", { members: [], seeds });
    expect(found(report("a", { members, paths: [path("b")] }), alone)).toEqual([
      "cluster-differs b",
    ]);
  });

  test("snapshots that fail are one finding a node, with the reason", () => {
    const reason = "ENOSPC: no space left on device";
    const snapshots = ["flags", "carts"].map((map) => ({ map, act: "write" as const, reason }));
    expect(diagnose({ reports: [report("a", { snapshots })], silent: [] })).toMatchObject([
      {
        code: "snapshots-fail",
        about: ["a"],
        sentence: `a cannot write the snapshots of 2 maps: ${reason}.`,
      },
    ]);
    expect(found(report("a", { snapshots: [] }))).toEqual([]);
  });

  test("pauses are told together, with the worst", () => {
    const pauses = [300, 2500].map((ms) => ({ ms, agoMs: 1000 }));
    const [finding] = diagnose({ reports: [report("a", { pauses })], silent: [] });
    expect(finding?.sentence).toBe(
      "The process of a was paused 2 times in the last ten minutes, for 2.5 s at worst.",
    );
  });

  test("a full list of pauses gives only a lower bound of their number", () => {
    const pauses = Array.from({ length: 64 }, () => ({ ms: 300, agoMs: 1000 }));
    const [finding] = diagnose({ reports: [report("a", { pauses })], silent: [] });
    expect(finding?.sentence).toContain("at least 64 times");
  });

  test("short pauses are a note", () => {
    const pauses = [499, 500].map((ms) => [{ ms, agoMs: 1 }]);
    const notes = pauses.map((all) => {
      return diagnose({ reports: [report("a", { pauses: all })], silent: [] })[0]?.isNote;
    });
    expect(notes).toEqual([true, undefined]);
  });

  test("two at one address, unless one of them is dead; and an agent that does not answer", () => {
    const members = (state: "alive" | "dead") => [
      { name: "a", address: addressOf("a"), state: "alive" as const, agoMs: 0, tags: {} },
      { name: "b", address: addressOf("a"), state, agoMs: 0, tags: {} },
    ];
    expect(found(report("a", { members: members("alive") }))).toEqual(["duplicate-address a b"]);
    expect(found(report("a", { members: members("dead") }))).toEqual(["member-dead b"]);
    const [finding] = diagnose({ reports: [], silent: ["127.0.0.1:7980"] });
    expect(finding).toMatchObject({ code: "agent-silent", about: ["127.0.0.1:7980"] });
  });
});

describe("the dead", () => {
  const HOUR = 3_600_000;
  const member = (name: string, state: "alive" | "dead" | "left", agoMs = HOUR / 2) => {
    return { name, address: addressOf(name), state, agoMs, tags: {} };
  };
  const live = [member("a", "alive"), member("c", "alive")];

  test("are named with the time, unless a path explains it", () => {
    const a = report("a", { members: [...live, member("b", "dead")] });
    const [finding] = diagnose({ reports: [a], silent: [] });
    expect(finding?.sentence).toBe(
      "b at 10.0.0.2:7946 has been dead for 30 minutes, as a sees it.",
    );
    const refused = path("b", {
      packets: NONE,
      largePackets: NONE,
      heard: false,
      stream: "refused",
    });
    expect(found({ ...a, paths: [refused] })).toEqual(["unreachable b"]);
  });

  test("keep their names as one word in the commands that are offered", () => {
    const name = "it's; reboot";
    const bad = { ...member("b", "dead"), name };
    const [finding] = diagnose({
      reports: [report("a", { members: [...live, bad] })],
      silent: [],
    });
    expect(finding?.cure).toContain(String.raw`hearsay force-leave 'it'\''s; reboot'`);
    const refused = { ...path("b"), name, packets: NONE, largePackets: NONE, heard: false };
    const paths = [{ ...refused, stream: "refused" as const }];
    const [closed] = diagnose({ reports: [report("a", { paths })], silent: [] });
    expect(closed?.cure).toContain(String.raw`hearsay force-leave 'it'\''s; reboot'`);
  });

  test("are a note after an hour, so that the next death is new", () => {
    const members = [...live, member("b", "dead", HOUR + 1), member("d", "dead", 1)];
    const [d, b, ...more] = diagnose({
      reports: [report("a", { members: [...members, member("e", "alive")] })],
      silent: [],
    });
    expect(more).toEqual([]);
    expect([d?.about, d?.isNote, b?.about, b?.isNote]).toEqual([["d"], undefined, ["b"], true]);
    // An agent that started after the death has learned of it only now.
    const reports = [1, HOUR + 1].map((agoMs, i) => {
      return report(["a", "c"][i]!, { members: [...live, member("b", "dead", agoMs)] });
    });
    expect(diagnose({ reports, silent: [] })).toMatchObject([{ about: ["b"], isNote: true }]);
    const [soon] = diagnose({ reports, silent: [] }, { noteAfterMs: 2 * HOUR });
    expect(soon?.isNote).toBeUndefined();
  });

  test("are no note while half of the cluster is dead", () => {
    const lost = [member("b", "dead", 72 * HOUR), member("d", "dead", 72 * HOUR)];
    const [finding] = diagnose({
      reports: [report("a", { members: [...live, ...lost] })],
      silent: [],
    });
    expect(finding).toMatchObject({ code: "member-dead" });
    expect(finding?.isNote).toBeUndefined();
  });

  test("who are alive to others show a split, once gossip has had time to spread", () => {
    const split = (agoMs: number): string[] => {
      const a = report("a", { members: [...live, member("b", "dead", agoMs)] });
      return found(a, report("c", { members: [...live, member("b", "alive")] }));
    };
    expect(split(60_000)).toEqual([]);
    expect(split(HOUR)).toEqual(["cluster-split a b"]);
  });

  test("are one finding where a node has lost all others", () => {
    const lost = ["b", "c", "d", "e", "f", "g"].map((name) => member(name, "dead"));
    const alone = report("a", { members: [member("a", "alive"), ...lost, member("h", "left")] });
    const [only, ...more] = diagnose({ reports: [alone], silent: [] });
    expect(more).toEqual([]);
    expect(only?.sentence).toBe(
      "a has lost all other members: b, c, d, e, f and 1 more do not answer.",
    );
  });
});

describe("halts", () => {
  const halt = (member: string, changes: Partial<ReportedHalt> = {}): ReportedHalt => ({
    member,
    kind: "ring",
    name: "orders",
    why: "minority",
    words: "this node sees 2 of 5 voters, without x, y, z's",
    cure: "Bring them back",
    missing: ["x", "y", "z's"],
    forMs: 120_000,
    ...changes,
  });

  test("of one cause are one finding, in the words of a member that knows it", () => {
    const waiting = halt("c", { words: "no quorum", missing: [], forMs: 200_000 });
    const halts = [waiting, halt("a"), halt("b"), halt("b", { name: "mail" })];
    const reports = [report("a", { halts }), report("b", { halts })];
    const [only, ...more] = diagnose({ reports, silent: [] });
    expect(more).toEqual([]);
    expect(only).toMatchObject({ code: "ring-halted", about: ["a", "b", "c"] });
    expect(only?.sentence).toBe(
      "The rings mail, orders have been halted at a, b, c, for 2 minutes: a sees 2 of 5 voters, without x, y, z's.",
    );
    expect(only?.cure).toContain("may be acting on their side");
    expect(only?.cure).toContain(String.raw`hearsay force-leave x y 'z'\''s'`);
  });

  test("of two causes are two", () => {
    const job = halt("a", { kind: "job", name: "mail", why: "noTags", missing: [] });
    expect(found(report("a", { halts: [halt("a"), job] }))).toEqual([
      "ring-halted a",
      "job-halted a",
    ]);
  });

  test("are not remedied by removing a member that an agent sees alive", () => {
    const reports = [report("a", { halts: [halt("a", { missing: ["c", "x"] })] })];
    const [only] = diagnose({ reports, silent: [] });
    expect(only?.cure).toMatch(/^A node still sees c as alive/u);
    expect(only?.cure).not.toContain("force-leave");
  });
});

test("docs/troubleshooting.md explains every code", () => {
  const page = readFileSync(
    new URL("../../../../../../docs/troubleshooting.md", import.meta.url),
    "utf8",
  );
  for (const code of FINDING_CODES) expect(page).toContain(`| \`${code}\``);
});
