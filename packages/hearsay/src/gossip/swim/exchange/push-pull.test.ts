import { describe, expect, test } from "vitest";
import { encode, restoreState, saveState } from "../../../core/kernel/index.ts";
import type {
  Address,
  ExchangeId,
  ExchangeInput,
  Instant,
  ProbeSeq,
} from "../../../core/kernel/index.ts";
import { MEMBERSHIP_PRESETS } from "../config.ts";
import type { MembershipConfig } from "../config.ts";
import { fixedRng } from "../test/fixed-rng.ts";
import { memberNamed } from "../test/members.ts";
import { ERROR_REPLY, PING } from "../wire.ts";
import { PushPull } from "./push-pull.ts";
import type { PushPullNeeds, StreamEffects } from "./push-pull.ts";
import type { ExchangeFailure } from "./state-check.ts";
import { StateWriter } from "./state-stream.ts";

const { tiny } = MEMBERSHIP_PRESETS;
const exchange = (id: number) => id as ExchangeId;
const at = (ms: number) => ms as Instant;

interface Scene {
  readonly own?: number;
  readonly limits?: MembershipConfig;
  readonly target?: string;
  readonly liveCount?: number;
  readonly isJoining?: boolean;
  /** In place of `liveCount`, if it changes. */
  readonly counted?: { readonly liveCount: number };
  readonly failure?: ExchangeFailure;
  readonly config?: Partial<MembershipConfig>;
}

/** The state of `count` members called `<prefix>0`, `<prefix>1`, …, two rows a piece. */
function stateOf(prefix: string, count: number, join = false): Uint8Array[] {
  const members = Array.from({ length: count }, (_, i) => memberNamed(`${prefix}${i}`));
  const writer = new StateWriter(members, 2, join);
  const pieces: Uint8Array[] = [];
  while (!writer.isDone) pieces.push(writer.next().encode());
  return pieces;
}

/** A node that knows five members, and its streams as lines. */
function pushPullOf({
  own = 5,
  target,
  liveCount = 5,
  isJoining = false,
  counted,
  failure,
  config,
  limits = tiny,
}: Scene = {}) {
  let lines: string[] = [];
  const written: number[] = [];
  const merges: number[] = [];
  const effects: StreamEffects = {
    dial: (id, to) => lines.push(`dial ${to} as ${id}`),
    write: (id, bytes) => {
      written.push(...bytes);
      lines.push(`write on ${id}`);
    },
    writePart: (id, part) => effects.write(id, part.encode()),
    finish: (id) => lines.push(`finish ${id}`),
    abort: (id) => lines.push(`abort ${id}`),
    drop: (reason) => lines.push(`drop ${reason}`),
  };
  const reports: Pick<PushPullNeeds, "merge" | "merged" | "exchanged"> = {
    merge: (rows) => void merges.push(rows.length),
    merged: ({ rows, join }, from) => {
      const names = rows.map((row) => row.name).join(" ");
      lines.push(`merge ${names} of ${from}${join ? ", joining" : ""}`);
    },
    exchanged: (id, why) => lines.push(`exchanged ${id}: ${why?.reason ?? "fine"}`),
  };
  const members = Array.from({ length: own }, (_, i) => memberNamed(`own${i}`));
  const pushPull = new PushPull(
    { ...tiny, ...config },
    {
      name: "a",
      limits,
      isStreamsOnly: () => false,
      isJoining: () => isJoining,
      liveCount: () => counted?.liveCount ?? liveCount,
      exchangeTarget: () => target as Address | undefined,
      openState: (join) => new StateWriter(members, 2, join),
      member: (name) => members.find(({ aliveClaim }) => aliveClaim.node === name),
      check: () => failure,
      ...reports,
    },
  );
  const run = (act: () => void) => {
    lines = [];
    act();
    return lines;
  };
  return {
    pushPull,
    written,
    merges,
    open: (ms: number, to: string) =>
      run(() => pushPull.open(to as Address, true, at(ms), effects)),
    tell: (input: ExchangeInput, ms = 0) =>
      run(() => pushPull.handleExchange(input, at(ms), effects)),
    chunks: (id: number, pieces: readonly Uint8Array[]) =>
      run(() => {
        for (const bytes of pieces) {
          pushPull.handleExchange({ type: "chunk", exchange: exchange(id), bytes }, at(0), effects);
        }
      }),
    timeout: (ms: number) => run(() => pushPull.handleTimeout(at(ms), fixedRng, effects)),
  };
}

describe("whoever dials", () => {
  test("tells its state piece by piece, hears the other's, and takes it over", () => {
    const { open, tell, chunks, written, pushPull } = pushPullOf();
    expect(open(0, "b:1")).toEqual(["dial b:1 as 1"]);
    expect(tell({ type: "opened", exchange: exchange(1) })).toEqual(["write on 1"]);
    expect(tell({ type: "writable", exchange: exchange(1) })).toEqual(["write on 1"]);
    expect(tell({ type: "writable", exchange: exchange(1) })).toEqual(["write on 1"]);
    expect(tell({ type: "writable", exchange: exchange(1) })).toEqual([]);
    expect(Uint8Array.from(written)).toEqual(
      Uint8Array.from(stateOf("own", 5, true).flatMap((piece) => Array.from(piece))),
    );
    expect(chunks(1, stateOf("b", 3))).toEqual([
      "finish 1",
      "merge b0 b1 b2 of b:1",
      "exchanged 1: fine",
    ]);
    expect(pushPull.size).toBe(0);
    expect(tell({ type: "ended", exchange: exchange(1) })).toEqual([]);
  });

  test.for([{ liveCount: 1 }, { liveCount: 200, isJoining: true }])(
    "as a newcomer merges a list of any length at once: %o",
    (scene) => {
      const { open, chunks, merges } = pushPullOf({ ...scene, limits: MEMBERSHIP_PRESETS.lan });
      open(0, "b:1");
      chunks(1, stateOf("b", 2000));
      expect(merges).toEqual([2000]);
    },
  );

  test("merges a long list in steps, also after a reset, a pause and a restore", () => {
    const scene = { liveCount: 200, limits: MEMBERSHIP_PRESETS.lan };
    const first = pushPullOf(scene);
    first.open(0, "b:1");
    expect(first.chunks(1, stateOf("b", 1000))).toEqual(["finish 1"]);
    expect(first.timeout(0)).toEqual([]);
    expect(first.merges).toEqual([4]);
    expect(first.tell({ type: "failed", exchange: exchange(1), reason: "reset" })).toEqual([]);
    first.pushPull.extendDeadlines(5000, at(0));

    const { pushPull, timeout, merges } = pushPullOf(scene);
    restoreState(pushPull, saveState(first.pushPull));
    let lines: string[] = [];
    while (pushPull.deadline === 0) lines = timeout(0);
    expect(merges).toEqual(Array(249).fill(4));
    expect(lines).toEqual([expect.stringMatching(/^merge b0 .* b999 of/u), "exchanged 1: fine"]);
  });

  test("needs few steps for a long list without updates", () => {
    const scene = { own: 600, liveCount: 600, limits: MEMBERSHIP_PRESETS.lan };
    const { pushPull, open, chunks, timeout, merges } = pushPullOf(scene);
    open(0, "b:1");
    chunks(1, stateOf("own", 600));
    while (pushPull.deadline === 0) timeout(0);
    expect(merges).toEqual([256, 256, 88]);
  });

  test("hears why it was refused", () => {
    const { open, chunks, tell } = pushPullOf();
    open(0, "b:1");
    tell({ type: "opened", exchange: exchange(1) });
    const refusal = encode(ERROR_REPLY, { type: "err", error: "too busy" });
    expect(chunks(1, [refusal])).toEqual(["abort 1", "exchanged 1: remoteError"]);
  });

  test.each(["refused", "reset", "timedOut"] as const)("learns that the stream %s", (reason) => {
    const { open, tell } = pushPullOf();
    open(0, "b:1");
    expect(tell({ type: "failed", exchange: exchange(1), reason })).toEqual([
      `exchanged 1: ${reason}`,
    ]);
  });

  test("takes over nothing of a state that ends too early, is garbage, or is no state", () => {
    const cut = pushPullOf();
    cut.open(0, "b:1");
    const [first] = stateOf("b", 4) as [Uint8Array];
    expect(cut.chunks(1, [first])).toEqual([]);
    expect(cut.tell({ type: "ended", exchange: exchange(1) })).toEqual([
      "abort 1",
      "exchanged 1: closed",
    ]);
    const garbage = pushPullOf();
    garbage.open(0, "b:1");
    expect(garbage.chunks(1, [Uint8Array.of(6, 0xc1, 1, 2)])).toEqual([
      "drop malformed",
      "abort 1",
      "exchanged 1: malformed",
    ]);
    const ping = pushPullOf();
    ping.open(0, "b:1");
    expect(ping.chunks(1, [pingOf("a")])).toEqual([
      "drop misplacedType",
      "abort 1",
      "exchanged 1: malformed",
    ]);
  });

  test("merges nothing of a state that breaks a rule", () => {
    const { open, chunks } = pushPullOf({ failure: { reason: "incompatible" } });
    open(0, "b:1");
    expect(chunks(1, stateOf("b", 1))).toEqual([
      "finish 1",
      "drop incompatibleState",
      "exchanged 1: incompatible",
    ]);
  });

  test("gets more time for each 8 KiB of a state, but not for single bytes", () => {
    const limits = { ...tiny, maxStateRows: 1000, maxStateBytes: 1 << 20 };
    const { open, tell, pushPull } = pushPullOf({ limits });
    const state = Uint8Array.from(stateOf("b", 1000).flatMap((piece) => Array.from(piece)));
    const arrive = (from: number, to: number, ms: number) => {
      tell({ type: "chunk", exchange: exchange(1), bytes: state.subarray(from, to) }, ms);
      return pushPull.deadline;
    };
    open(0, "b:1");
    expect([arrive(0, 8191, 100), arrive(8191, 8192, 150), arrive(8192, 8193, 300)]).toEqual([
      200, 350, 350,
    ]);
  });

  test("gives up when its time is over", () => {
    const { open, timeout, pushPull } = pushPullOf();
    open(0, "b:1");
    expect(pushPull.deadline).toBe(200);
    expect(timeout(199)).toEqual([]);
    expect(timeout(200)).toEqual(["abort 1", "exchanged 1: timedOut"]);
  });

  test.each([
    { sleptFrom: 50, leftMs: 150 },
    { sleptFrom: 190, leftMs: 100 },
  ])("has $leftMs ms left after it slept from $sleptFrom ms on", ({ sleptFrom, leftMs }) => {
    const { open, pushPull } = pushPullOf();
    open(0, "b:1");
    pushPull.extendDeadlines(5000 - sleptFrom, at(5000));
    expect(pushPull.deadline).toBe(5000 + leftMs);
  });
});

describe("whoever accepts", () => {
  const accepted = { type: "accepted", exchange: exchange(-1), from: "b:9" as Address } as const;

  test("answers before it merges, and echoes whether it is a join", () => {
    const { tell, chunks, written, pushPull } = pushPullOf({ own: 3 });
    expect(tell(accepted)).toEqual([]);
    expect(chunks(-1, stateOf("b", 3, true))).toEqual(["write on -1"]);
    expect(tell({ type: "writable", exchange: exchange(-1) })).toEqual([
      "write on -1",
      "finish -1",
      "merge b0 b1 b2 of b:9, joining",
    ]);
    expect(Uint8Array.from(written)).toEqual(
      Uint8Array.from(stateOf("own", 3, true).flatMap((piece) => Array.from(piece))),
    );
    expect(pushPull.size).toBe(0);
  });

  test("answers a state that it then refuses", () => {
    const { tell, chunks } = pushPullOf({ own: 1, failure: { reason: "malformed" } });
    tell(accepted);
    expect(chunks(-1, stateOf("b", 1))).toEqual([
      "write on -1",
      "finish -1",
      "drop malformedState",
    ]);
  });

  test("does not wait for the end of the other's stream, nor mind it", () => {
    const { tell, chunks } = pushPullOf({ own: 3 });
    tell(accepted);
    chunks(-1, stateOf("b", 1));
    expect(tell({ type: "ended", exchange: exchange(-1) })).toEqual([]);
    expect(tell({ type: "writable", exchange: exchange(-1) })).toEqual([
      "write on -1",
      "finish -1",
      "merge b0 of b:9",
    ]);
  });

  test("answers a ping for itself and is silent to one for another", () => {
    const { tell, chunks, written } = pushPullOf();
    tell(accepted);
    expect(chunks(-1, [pingOf("a")])).toEqual(["write on -1", "finish -1"]);
    expect(written.slice(0, 2)).toEqual([2, 0x82]);
    tell(accepted);
    expect(chunks(-1, [pingOf("b")])).toEqual(["drop pingOfAnother", "finish -1"]);
    tell(accepted);
    expect(chunks(-1, [pingOf("")])).toEqual(["write on -1", "finish -1"]);
  });

  test("takes no more than its share at a time, and counts the rest", () => {
    const { tell, timeout, pushPull } = pushPullOf();
    const open = (id: number, ms: number) => tell({ ...accepted, exchange: exchange(id) }, ms);
    expect([open(-1, 0), open(-2, 100)]).toEqual([[], []]);
    expect(open(-3, 150)).toEqual(["drop tooManyExchanges", "abort -3"]);
    expect(timeout(200)).toEqual(["abort -1"]);
    expect(pushPull.size).toBe(1);
    expect(open(-4, 200)).toEqual([]);
  });

  test("holds no more bytes of unfinished states than its limit, all streams together", () => {
    const [first, second] = stateOf("m", 5) as [Uint8Array, Uint8Array];
    const maxInboundBytes = 2 * first.length;
    const { tell, chunks, pushPull } = pushPullOf({ config: { maxInboundBytes } });
    for (const id of [-1, -2]) tell({ ...accepted, exchange: exchange(id) });
    chunks(-1, [first]);
    chunks(-2, [first]);
    expect(chunks(-2, [second])).toEqual(["drop tooManyInboundBytes", "abort -2"]);
    expect(pushPull.size).toBe(1);
    // The bytes of the one that was cut off are free again.
    tell({ ...accepted, exchange: exchange(-3) });
    expect(chunks(-3, [first])).toEqual([]);
  });
});

describe("the schedule", () => {
  test("asks one member at random each interval, longer in a large cluster", () => {
    const { pushPull, timeout } = pushPullOf({ target: "c:1", liveCount: 65 });
    pushPull.start(at(0), fixedRng);
    expect(timeout(0)).toEqual(["dial c:1 as 1"]);
    expect(timeout(200)).toEqual(["abort 1", "exchanged 1: timedOut"]);
    expect(timeout(2999)).toEqual([]);
    expect(timeout(3000)).toEqual(["dial c:1 as 2"]);
  });

  test("follows a join up, later each time, until both sides have known the same members twice", () => {
    const own = { liveCount: 4 };
    const { pushPull, open, tell, timeout } = pushPullOf({ target: "c:1", own: 0, counted: own });
    pushPull.start(at(0), { ...fixedRng, below: (max) => max - 1 });
    /** The other side answers exchange `id` with the state of so many members. */
    const answer = (id: number, members: number, ms: number) => {
      tell({ type: "opened", exchange: exchange(id) }, ms);
      const bytes = Buffer.concat(stateOf("x", members));
      tell({ type: "chunk", exchange: exchange(id), bytes }, ms);
      return pushPull.deadline - ms;
    };
    open(0, "b:1");
    expect(answer(1, 4, 0)).toBe(160);
    expect(timeout(160)).toEqual(["dial c:1 as 2"]);
    own.liveCount = 5;
    expect(answer(2, 5, 160)).toBe(320);
    expect(timeout(480)).toEqual(["dial c:1 as 3"]);
    expect(answer(3, 4, 480)).toBe(640);
    expect(timeout(1120)).toEqual(["dial c:1 as 4"]);
    expect(answer(4, 5, 1120)).toBe(1000);
  });

  test("follows up while members return, with a delay that stops growing", () => {
    const scene = pushPullOf({ target: "c:1", config: { pushPullIntervalMs: 60_000 } });
    const { pushPull, tell, timeout } = scene;
    pushPull.start(at(0), { ...fixedRng, below: (max) => max - 1 });
    let now = 0;
    const delays = [1, 2, 3, 4, 5].map((id) => {
      pushPull.catchUp(at(now));
      const delay = pushPull.deadline - now;
      expect(timeout((now += delay))).toEqual([`dial c:1 as ${id}`]);
      tell({ type: "failed", exchange: exchange(id), reason: "refused" }, now);
      return delay;
    });
    expect(delays).toEqual([160, 320, 640, 640, 640]);
    pushPull.stop();
    pushPull.catchUp(at(now));
    expect(pushPull.deadline).toBe(Infinity);
  });

  test("alone it asks nobody, and stopped it asks no more", () => {
    const alone = pushPullOf({ liveCount: 1 });
    alone.pushPull.start(at(0), fixedRng);
    expect(alone.timeout(0)).toEqual([]);
    expect(alone.pushPull.deadline).toBe(1000);
    const stopped = pushPullOf({ target: "c:1" });
    stopped.pushPull.start(at(0), fixedRng);
    stopped.pushPull.stop();
    expect(stopped.timeout(9999)).toEqual([]);
  });
});

function pingOf(node: string): Uint8Array {
  return encode(PING, {
    type: "ping",
    seq: 7 as ProbeSeq,
    node,
    sourceAddr: new Uint8Array(0),
    sourcePort: 0,
    sourceNode: "",
  });
}
