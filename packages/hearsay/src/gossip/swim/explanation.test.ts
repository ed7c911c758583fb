import { expect, test } from "vitest";
import type { Address, Incarnation, Instant, ProbeSeq } from "../../core/kernel/index.ts";
import type { Explanation } from "./explanation.ts";
import type { Reason } from "./reasons.ts";
import { Hands } from "./test/hands.ts";
import { failedRound } from "./test/members.ts";
import { explainInWords, reasonText } from "./explanation.ts";

const address = "10.0.0.7:7946" as Address;
const gossip = { via: "gossip", address, name: "b" } as const;
const exchange = { via: "pushPull", address, name: undefined } as const;
const one = 1 as Incarnation;

function probeFailed(details: Partial<Extract<Reason, { type: "probeFailed" }>>): Reason {
  const { incarnation: _, relays: __, ...facts } = failedRound({ seq: 17 as ProbeSeq });
  return { type: "probeFailed", ...facts, relays: [], ...details };
}

const EXPIRED = {
  type: "suspicionExpired",
  startedAt: 0 as Instant,
  by: "b",
  confirmedBy: [],
  confirmationsNeeded: 2,
  timeoutMs: 3000,
  excusedMs: 0,
} as const;

test.each<[Reason, string]>([
  [{ type: "started" }, "started here"],
  [{ type: "heardAlive", from: exchange }, "learned through a state exchange with 10.0.0.7"],
  [{ type: "refuted", was: one, from: gossip }, "it refuted the suspicion (gossip from b)"],
  [
    { type: "refuting", claim: "dead", was: one, by: "c", from: gossip },
    "this node refuted c, which reported it dead at incarnation 1 (gossip from b)",
  ],
  [
    { type: "refuting", claim: "suspect", was: one, by: undefined, from: exchange },
    "this node refuted that it was suspect at incarnation 1 (state exchange with 10.0.0.7)",
  ],
  [
    { type: "refuting", claim: "alive", was: one, by: undefined, from: gossip },
    "this node corrected outdated gossip about itself at incarnation 1 (gossip from b)",
  ],
  [
    { type: "moved", previous: address, from: gossip },
    "its address was 10.0.0.7:7946 before (gossip from b)",
  ],
  [{ type: "tagsChanged", from: gossip }, "it changed its tags (gossip from b)"],
  [{ type: "tagsSet" }, "the tags of this node were set"],
  [probeFailed({}), "no answer to probe 17 within 1.0 s"],
  [
    probeFailed({ relays: ["b", "c"], nacksReceived: 1, tcp: "silent", localHealth: 2 }),
    "no answer to probe 17 within 1.0 s, nor through b, c (1 of them got no answer either), nor over TCP; this node itself may be slow (local health 2)",
  ],
  [
    probeFailed({ excusedMs: 500 }),
    "no answer to probe 17 within 1.0 s, 0.5 s of it because this node was delayed",
  ],
  [{ type: "accused", by: "c", from: gossip }, "c suspects it (gossip from b)"],
  [
    { type: "toldByState", state: "dead", from: exchange },
    "reported dead (state exchange with 10.0.0.7)",
  ],
  [EXPIRED, "suspected by b, not refuted within 3.0 s"],
  [
    { ...EXPIRED, confirmedBy: ["c", "d"] },
    "suspected by b, confirmed by c, d, not refuted within 3.0 s",
  ],
  [{ type: "declaredDead", by: "c", from: gossip }, "c declared it dead (gossip from b)"],
  [{ type: "left", from: gossip }, "it left the cluster (gossip from b)"],
  [{ type: "leaving" }, "this node is leaving the cluster"],
  [{ type: "forcedOut" }, "an operator removed it"],
  [{ type: "nameTaken", from: gossip }, "another node uses its name (gossip from b)"],
])("%j", (reason, words) => {
  expect(reasonText(reason)).toBe(words);
});

test("a reason of a newer library is named", () => {
  expect(reasonText({ type: "eclipse" } as unknown as Reason)).toBe("eclipse");
});

/** `a` knows `b` and `c`, and reports what it knows about `b`. */
function scene() {
  const hands = new Hands("abc");
  for (const name of ["b", "c"]) {
    hands.command(name, { type: "join", id: 1, addresses: [hands.node("a").address] });
    hands.exchange(name, 1, "a");
  }
  const explain = (): string[] => {
    const explanation = hands.node("a").membership.explain("b", hands.now);
    return explanation === undefined ? [] : explainInWords(explanation, hands.now);
  };
  return { hands, explain };
}

test("a suspect: who said so and when, and how long it has left", () => {
  const { hands, explain } = scene();
  hands.tell("a", "c", { type: "suspect", incarnation: 100 as Incarnation, node: "b", from: "c" });
  hands.now = (hands.now + 1500) as Instant;
  expect(explain()).toEqual([
    "b has been suspect for 1.5 s (10.0.0.2:7946, incarnation 100).",
    "1.5 s ago b joined, incarnation 100: learned through a state exchange with 10.0.0.2.",
    "1.5 s ago this node suspected b: c suspects it (gossip from c).",
    "Suspected by c for 1.5 s; b has 2.5 s left to refute.",
  ]);
});

test("one that died, was asked for, and is forgotten: the history outlives the row", () => {
  const { hands, explain } = scene();
  hands.tell("a", "c", { type: "dead", incarnation: 100 as Incarnation, node: "b", from: "c" });
  hands.tell("a", "c", { type: "dead", incarnation: 100 as Incarnation, node: "c", from: "c" });
  hands.until("a", hands.now + 40_000);
  expect(hands.view("a")).toEqual(["a alive@100"]);
  const lines = explain();
  expect(lines[0]).toBe(
    "b is no longer listed; its last state was dead (10.0.0.2:7946, incarnation 100).",
  );
  expect(lines[3]).toBe("39.0 s ago b was marked dead: c declared it dead (gossip from c).");
  expect(lines[4]).toMatch(
    /^This node still tries to reach it at 10\.0\.0\.2:7946: (once|\d times) so far, last \d\.\d s ago\.$/,
  );
  expect(lines[5]).toBe("Gossip about it up to incarnation 100 is ignored.");
});

test("of ourselves: what we had to contradict", () => {
  const { hands } = scene();
  hands.tell("a", "c", { type: "suspect", incarnation: 100 as Incarnation, node: "a", from: "b" });
  const explanation = hands.node("a").membership.explain("a", hands.now) as Explanation;
  expect(explainInWords(explanation, hands.now)).toEqual([
    "a has been alive for 0.0 s (10.0.0.1:7946, incarnation 101).",
    "0.0 s ago a joined, incarnation 100: started here.",
    "0.0 s ago a was alive again, incarnation 101: this node refuted b, which reported it suspect at incarnation 100 (gossip from c).",
    "This node itself may be slow (local health 1).",
  ]);
});

test("of nobody there is nothing to say", () => {
  const { hands } = scene();
  expect(hands.node("a").membership.explain("z", hands.now)).toBeUndefined();
});
