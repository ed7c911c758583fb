import { describe, expect, test } from "vitest";
import type { RingState } from "../../agreement/index.ts";
import type { AgreementMessage } from "../../agreement/wire.ts";
import { cut, doubt, heal, kill, release, reset, restart, retag, split } from "./test/faults.ts";
import * as machine from "./test/machine.ts";
import type { NodeInput } from "./test/model-node.ts";
import { heldBy } from "./test/properties.ts";
import { isSettled, settledWorld } from "./test/stages.ts";
import type { Setting, World } from "./test/world.ts";

// The world of the model throws as soon as one of its properties is violated.
const [A, B, C, D, E] = [0, 1, 2, 3, 4] as const;

function ringOf(world: World, i: number): Readonly<RingState> {
  return world.nodes[i]!.ring!;
}

/** With a as the coordinator. */
function begin(setting: Setting): World {
  const world = settledWorld(setting, machine);
  expect(ringOf(world, A).lead).toBeDefined();
  return world;
}

function until(world: World, isReached: () => boolean): void {
  expect(world.runUntil(isReached)).toBe(true);
}

function run(world: World, ms: number): void {
  world.runUntil(() => false, ms);
}

/** The index of the first message of a node that passes a test, or -1. */
function sent(world: World, sender: number, passes: (one: AgreementMessage) => boolean): number {
  return world.network.parcels.findIndex(({ from, body }) => {
    return from === sender && body.type === "message" && passes(body.message);
  });
}

describe("with quorums", () => {
  test("a follower that has missed its eviction gets no lease for its old ledger", () => {
    const world = begin({ rule: "majority", nodes: 3 });
    world.network.block(C, A);
    run(world, 3500);
    world.network.block(A, C);
    until(world, () => ringOf(world, B).committed?.length === 2);
    heal(world);
    until(world, () => sent(world, C, ({ type }) => type === "enrol") !== -1);
    world.network.block(C, A);
    run(world, 1500);
    expect(world.nodes[C]!.mayAct(world.around.time)).toBe(false);
  });

  test("a new coordinator gives no vote back to members that are still silent", () => {
    const world = begin({ rule: "majority", nodes: 5, hasDisks: true });
    const voters = (): number => ringOf(world, B).committed!.filter((one) => one.isVoter).length;
    cut(world, [A, B, C]);
    until(world, () => voters() === 3);
    for (const other of [A, B]) world.network.block(C, other);
    until(world, () => voters() === 2);
    restart(world, A);
    run(world, 10_000);
    expect(world.nodes[B]!.mayAct(world.around.time)).toBe(true);
  });

  test("two coordinators that share a follower do not outbid each other for ever", () => {
    const world = begin({ rule: "majority", nodes: 3 });
    cut(world, [A]);
    until(world, () => (ringOf(world, B).election?.term ?? 0) > 0);
    heal(world);
    world.network.block(B, A);
    const { steps } = world;
    world.runUntil(() => world.steps > steps + 1000, 2000);
    expect(ringOf(world, C).term).toBeLessThan(6);
  });

  test("a vote of an earlier term does not count, though it names the same attempt", () => {
    const world = begin({ rule: "majority", nodes: 3 });
    kill(world, A);
    const vote = (): number => sent(world, C, (one) => one.type === "status" && one.isVote);
    until(world, () => vote() !== -1);
    const { body } = world.network.take(vote());
    const { message } = body as { message: AgreementMessage };
    world.give(B, { ...body, message: { ...message, term: 1 } } as NodeInput);
    expect(ringOf(world, B).lead).toBeUndefined();
  });

  test("a node whose tags flap while it is cut off becomes a member", () => {
    const world = begin({ rule: "majority", nodes: 3 });
    retag(world, C);
    until(world, () => isSettled(world));
    cut(world, [C]);
    run(world, 2000);
    for (let i = 0; i < 3; i++) retag(world, C);
    heal(world);
    until(world, () => isSettled(world));
  });

  test("a node that has missed commits takes no keys back before the next one", () => {
    const world = begin({ rule: "majority", nodes: 5, spares: 1 });
    const keys = (): number => world.properties.keysOf(world.nodes[D]!);
    world.open(E, []);
    until(world, () => ringOf(world, D).ledger?.members.length === 5);
    const share = keys();
    world.network.block(A, D);
    run(world, 100);
    heal(world);
    for (const other of [B, C]) world.network.block(A, other);
    world.command(E, { type: "close" });
    reset(world, A, D);
    until(world, () => ringOf(world, D).ledger?.members.length === 4);
    expect(keys()).toBe(share);
  });

  test("a tick that has run is not returned when its time is over", () => {
    const world = begin({ rule: "majority", nodes: 3 });
    const claim = { id: 99, key: "tick:t", ttlMs: 4000, replaces: 0, rebalances: false };
    world.command(C, { type: "claim", claim });
    until(world, () => world.properties.reached.has("tick runs"));
    cut(world, [C]);
    reset(world, A, C);
    run(world, 2000);
    world.command(B, { type: "claim", claim });
    until(world, () => ringOf(world, C).leaseUntil === undefined);
    heal(world);
    run(world, 2000);
    expect(world.around.history.grants.get("tick:t")?.name).toBe("c");
  });
});

describe("without a policy", () => {
  test("of two holders with the same token, one stops when the sides meet", () => {
    const world = begin({ rule: "all", nodes: 3 });
    split(world, [A]);
    world.command(C, { type: "close" });
    until(world, () => ringOf(world, C).ledger?.position.term === 2);
    heal(world);
    until(world, () => isSettled(world));
  });

  test("a side gives up its ledger also if that has the same term and a higher version", () => {
    const world = begin({ rule: "all", nodes: 3 });
    split(world, [B]);
    retag(world, A);
    for (let i = 0; i < 20; i++) {
      run(world, 500);
      release(world, C);
    }
    expect(ringOf(world, B).term).toBe(ringOf(world, C).term);
    heal(world);
    until(world, () => isSettled(world));
  });
});

describe("with an arbiter", () => {
  /** b has accepted a grant, is cut off and struck from the record, and then a ends. */
  function survivor(): World {
    const world = begin({ rule: "arbiter", nodes: 2 });
    release(world, A);
    until(world, () => ringOf(world, B).ledger?.grants.get("lock:x")?.run === ringOf(world, B).run);
    cut(world, [B]);
    until(world, () => heldBy(world.nodes[A]!).length === 2);
    kill(world, A);
    return world;
  }

  test("a node that goes on from an old ledger uses none of its tokens", () => {
    const world = survivor();
    until(world, () => heldBy(world.nodes[B]!).length === 2);
  });

  test("it reports the lost memory also if its first swap was in doubt", () => {
    const world = survivor();
    const swap = (): number =>
      world.network.parcels.findIndex(({ body }) => body.type === "arbiterCall" && body.value);
    until(world, () => swap() !== -1);
    doubt(world, swap(), false);
    until(world, () => heldBy(world.nodes[B]!).length === 2);
    expect(world.properties.reached).toContain("memory lost");
  });
});
