import { expect, test } from "vitest";
import type { AntiEntropyCommand } from "../../anti-entropy/index.ts";
import { Directory } from "../../../cluster/directory/index.ts";
import type { Incarnation } from "../../../core/kernel/index.ts";
import { Membership } from "../../swim/index.ts";
import { World } from "../../../../../simulator/src/index.ts";
import { LAST_WRITER } from "./kinds/last-writer.ts";
import type { MapMutation } from "./map-events.ts";
import { mapMachine } from "./map-machine.ts";

const NAMES = ["a", "b", "c", "d", "e", "f", "g", "h"];
const OPTIONS = { limits: {}, maxDriftMs: 60_000, forgetAfterMs: 86_400_000 };

/** Two of eight nodes hold a map, and three have crashed. Returns the outcomes of a write and of a hand-over, with their times. */
function outcomes(hasDirectory: boolean, renews: boolean): unknown[] {
  const world = new World({ seed: 3, network: { latencyMs: [1, 10] } });
  for (const name of NAMES) {
    world.add(name, {
      tenants: ({ address, peers, epoch, now }) => {
        const [tags, firstIncarnation] = [new Map<string, string>(), epoch as Incarnation];
        const membership = new Membership({
          name,
          address,
          peers,
          tags,
          config: {},
          firstIncarnation,
          now,
        });
        const { sampler } = membership;
        const context = { name, peers, sampler, epoch };
        if (!hasDirectory) return [membership, mapMachine(context, {}, 1200)];
        const directory = new Directory({ name, epoch, peers, zoneOf: () => "" });
        return [membership, directory, mapMachine({ ...context, directory }, {}, 1200)];
      },
    });
  }
  const join = { type: "join", id: 1, addresses: [world.addressOf("a")] };
  for (const name of NAMES.slice(1)) world.command(name, "membership", join);
  world.run(3000);
  const command = (name: string, what: AntiEntropyCommand): void =>
    world.command(name, "antiEntropy", what);
  const open = (replica: string): void => {
    const options = { ...OPTIONS, replica, searches: true };
    command(replica, { type: "open", id: 1, store: "m", kind: LAST_WRITER.name, options });
    command(replica, { type: "search", id: 3, store: "m" });
  };
  const mutate = (mutation: MapMutation): void => {
    command("a", { type: "mutate", id: 2, store: "m", mutation, wallMs: 1e12 + world.now });
  };
  const run = (ms: number): void => {
    for (let passed = 0; passed < ms; passed += 50) {
      if (renews) world.renew(structuredClone);
      world.run(50);
    }
  };
  for (const name of ["b", "c", "d"]) world.crash(name);
  open("a");
  const value = new Uint8Array(2000);
  mutate({ type: "set", key: "x", value, awaited: { ticket: 7, copies: 1 } });
  mutate({ type: "set", key: "y", value, awaited: undefined });
  mutate({ type: "set", key: "z", value, awaited: { ticket: 8, copies: 0, isForAll: true } });
  run(500);
  open("h");
  run(200);
  mutate({ type: "ending", isEnding: true });
  command("a", { type: "handOver", id: 4, store: "m", silentMs: 10_000, copyingMs: 10_000 });
  run(300);
  return world.events.filter(({ event }) =>
    ["mapKept", "storeHandedOver", "mapInStep"].includes(event.type),
  );
}

test.each([false, true])(
  "a machine that is written out while its offers, waves and searches wait goes on where it stood; directory: %s",
  (hasDirectory) => {
    const plain = outcomes(hasDirectory, false);
    for (const fields of [{ ticket: 7 }, { ticket: 8 }, { type: "storeHandedOver" }]) {
      expect(plain).toContainEqual(
        expect.objectContaining({ event: expect.objectContaining(fields) }),
      );
    }
    expect(outcomes(hasDirectory, true)).toEqual(plain);
  },
);
