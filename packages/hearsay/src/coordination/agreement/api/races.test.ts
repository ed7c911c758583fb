import { describe, expect, test } from "vitest";
import type { RingState } from "../protocol/index.ts";
import type { AgreementMessage } from "../protocol/wire.ts";
import { cut, doubt, heal, kill, release, reset, restart, retag, split } from "./test/faults.ts";
import * as machine from "./test/machine.ts";
import type { NodeInput } from "./test/model-node.ts";
import { heldBy, memberCountOf } from "./test/properties.ts";
import { isSettled, settledState } from "./test/settled-state.ts";
import type { Setting, ModelState } from "./test/model-state.ts";

// The model throws as soon as one of its properties is violated.
const [A, B, C, D, E] = [0, 1, 2, 3, 4] as const;

function ringOf(model: ModelState, i: number): Readonly<RingState> {
  return model.nodes[i]!.ring!;
}

/** With a as the leader. */
function begin(setting: Setting): ModelState {
  const model = settledState(setting, machine);
  expect(ringOf(model, A).role.lead).toBeDefined();
  return model;
}

function until(model: ModelState, isReached: () => boolean): void {
  expect(model.runUntil(isReached)).toBe(true);
}

function run(model: ModelState, ms: number): void {
  model.runUntil(() => false, ms);
}

/** The index of the first message of a node that passes a test, or -1. */
function sent(
  model: ModelState,
  sender: number,
  passes: (one: AgreementMessage) => boolean,
): number {
  return model.network.inFlight.findIndex(({ from, body }) => {
    return from === sender && body.type === "message" && passes(body.message);
  });
}

describe("with quorums", () => {
  test("a silent voter blocks no checkpoint, and is admitted again only with its rows", () => {
    const model = begin({ rule: "majority", nodes: 3, hasMap: true });
    cut(model, [C]);
    model.map!.handle(A, { type: "mapCall", kind: "fill" });
    until(model, () => model.properties.reached.has("checkpoint"));
    expect(ringOf(model, A).committed!.filter(({ isVoter }) => isVoter)).toHaveLength(3);
    heal(model);
    until(model, () => isSettled(model));
  });

  test("a follower that has missed its eviction gets no lease for its old replicated state", () => {
    const model = begin({ rule: "majority", nodes: 3 });
    model.network.block(C, A);
    run(model, 3500);
    model.network.block(A, C);
    until(model, () => memberCountOf(ringOf(model, B).committed!) === 2);
    heal(model);
    until(model, () => sent(model, C, ({ type }) => type === "enrol") !== -1);
    model.network.block(C, A);
    run(model, 1500);
    expect(model.nodes[C]!.mayAct(model.around.time)).toBe(false);
  });

  test("a new leader gives no vote back to members that are still silent", () => {
    const model = begin({ rule: "oldest", nodes: 5, hasDisks: true });
    const voters = (): number => ringOf(model, B).committed!.filter((one) => one.isVoter).length;
    cut(model, [A, B, C]);
    until(model, () => voters() === 3);
    for (const other of [A, B]) model.network.block(C, other);
    until(model, () => voters() === 2);
    restart(model, A);
    expect(model.runUntil(() => voters() > 2, 10_000)).toBe(false);
    expect(model.nodes[B]!.mayAct(model.around.time)).toBe(true);
  });

  test("two leaders that share a follower do not outbid each other for ever", () => {
    const model = begin({ rule: "majority", nodes: 3 });
    cut(model, [A]);
    until(model, () => (ringOf(model, B).role.election?.term ?? 0) > 0);
    heal(model);
    model.network.block(B, A);
    const { steps } = model;
    model.runUntil(() => model.steps > steps + 1000, 2000);
    expect(ringOf(model, C).term).toBeLessThan(6);
  });

  test("a vote of an earlier term does not count, though it names the same attempt", () => {
    const model = begin({ rule: "majority", nodes: 3 });
    kill(model, A);
    const vote = (): number => sent(model, C, (one) => one.type === "status" && one.isVote);
    until(model, () => vote() !== -1);
    const { body } = model.network.take(vote());
    const { message } = body as { message: AgreementMessage };
    model.handle(B, { ...body, message: { ...message, term: 1 } } as NodeInput);
    expect(ringOf(model, B).role.lead).toBeUndefined();
  });

  test("a node whose tags flap while it is cut off becomes a member", () => {
    const model = begin({ rule: "majority", nodes: 3 });
    retag(model, C);
    until(model, () => isSettled(model));
    cut(model, [C]);
    run(model, 2000);
    for (let i = 0; i < 3; i++) retag(model, C);
    heal(model);
    until(model, () => isSettled(model));
  });

  test("a node that has missed commits takes no keys back before the next one", () => {
    const model = begin({ rule: "majority", nodes: 5, spares: 1 });
    const keys = (): number => model.properties.keysOf(model.nodes[D]!);
    model.open(E, []);
    until(model, () => ringOf(model, D).replicated?.members.length === 5);
    const share = keys();
    model.network.block(A, D);
    run(model, 100);
    heal(model);
    for (const other of [B, C]) model.network.block(A, other);
    model.command(E, { type: "close" });
    reset(model, A, D);
    until(model, () => ringOf(model, D).replicated?.members.length === 4);
    expect(keys()).toBe(share);
  });

  test("a tick that has run is not returned when its time is over", () => {
    const model = begin({ rule: "majority", nodes: 3 });
    const claim = { id: 99, key: "tick:t", ttlMs: 4000, replaces: 0, rebalances: false };
    model.command(C, { type: "claim", claim });
    until(model, () => model.properties.reached.has("tick runs"));
    cut(model, [C]);
    reset(model, A, C);
    run(model, 2000);
    model.command(B, { type: "claim", claim });
    until(model, () => ringOf(model, C).leaseUntil === undefined);
    heal(model);
    run(model, 2000);
    expect(model.around.history.grants.get("tick:t")?.name).toBe("c");
  });
});

describe("without a policy", () => {
  test("of two holders with the same token, one stops when the sides meet", () => {
    const model = begin({ rule: "all", nodes: 3 });
    split(model, [A]);
    model.command(C, { type: "close" });
    until(model, () => ringOf(model, C).replicated?.position.term === 2);
    heal(model);
    until(model, () => isSettled(model));
  });

  test("a side gives up its replicated state also if that has the same term and a higher version", () => {
    const model = begin({ rule: "all", nodes: 3 });
    split(model, [B]);
    retag(model, A);
    for (let i = 0; i < 20; i++) {
      run(model, 500);
      release(model, C);
    }
    expect(ringOf(model, B).term).toBe(ringOf(model, C).term);
    heal(model);
    until(model, () => isSettled(model));
  });
});

describe("with an arbiter", () => {
  /** b has accepted a grant, is cut off and struck from the record, and then a ends. */
  function survivor(): ModelState {
    const model = begin({ rule: "arbiter", nodes: 2 });
    release(model, A);
    until(
      model,
      () => ringOf(model, B).replicated?.grants.get("lock:x")?.run === ringOf(model, B).run,
    );
    cut(model, [B]);
    until(model, () => heldBy(model.nodes[A]!).length === 2);
    kill(model, A);
    return model;
  }

  test("a node that goes on from an old replicated state uses none of its tokens", () => {
    const model = survivor();
    until(model, () => heldBy(model.nodes[B]!).length === 2);
  });

  test("it reports the lost memory also if its first swap was in doubt", () => {
    const model = survivor();
    const swap = (): number =>
      model.network.inFlight.findIndex(({ body }) => body.type === "arbiterCall" && body.value);
    until(model, () => swap() !== -1);
    doubt(model, swap(), false);
    until(model, () => heldBy(model.nodes[B]!).length === 2);
    expect(model.properties.reached).toContain("memory lost");
  });
});
