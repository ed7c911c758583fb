import { expect, test } from "vitest";
import { Sfc32 } from "../../core/kernel/index.ts";
import { ByDigest } from "./by-digest.ts";
import { converse, turnOf } from "./conversation.ts";
import type { DeltaPart, StoreTurn } from "./store.ts";
import { VersionLog } from "./test/version-log.ts";

const OPTIONS = { rng: new Sfc32(1), wallMs: 0 };

/** It uses all effects of its turn while it makes a delta. */
class TalkativeLog extends VersionLog {
  override delta(theirs: Uint8Array, turn: StoreTurn): DeltaPart | undefined {
    turn.notify({ type: "asked" });
    turn.drop("tooOld");
    turn.spread(Uint8Array.of(7));
    return super.delta(theirs, turn);
  }
}

test("what a store reports, drops and spreads while it makes a delta reaches the machine", () => {
  const calls: unknown[] = [];
  const note = (what: unknown): void => void calls.push(what);
  const turn = { ...turnOf(OPTIONS), notify: note, drop: note, spread: note };
  const digest = new ByDigest(new VersionLog("a")).begin(turn);
  new ByDigest(new TalkativeLog("b")).answer(digest, turn);
  expect(calls).toEqual([{ type: "asked" }, "tooOld", Uint8Array.of(7)]);
});

test("such a store is also compared without a machine, where only its drops are kept", () => {
  const [a, b] = [new VersionLog("a"), new TalkativeLog("b")];
  b.mutate("hello", turnOf(OPTIONS));
  const drops: string[] = [];
  converse(new ByDigest(a), new ByDigest(b), { ...OPTIONS, drop: (why) => drops.push(why) });
  expect([a.contents, drops]).toEqual(["b: hello", ["tooOld"]]);
});
