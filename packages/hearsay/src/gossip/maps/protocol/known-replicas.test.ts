import { expect, test } from "vitest";
import type { AntiEntropy, AntiEntropyCommand } from "../../anti-entropy/index.ts";
import { Directory } from "../../../cluster/directory/index.ts";
import type { Incarnation } from "../../../core/kernel/index.ts";
import { Membership } from "../../swim/index.ts";
import { World } from "../../../../../simulator/src/index.ts";
import { LAST_WRITER } from "./kinds/last-writer.ts";
import { mapMachine } from "./map-machine.ts";

const OPTIONS = { limits: {}, maxDriftMs: 60_000, forgetAfterMs: 86_400_000 };

/** A formed cluster. A change is sent to one member at first. */
function cluster(names: readonly string[], hasDirectory: boolean) {
  const world = new World({ seed: 1, network: { latencyMs: [5, 5] } });
  const machines = new Map<string, AntiEntropy>();
  /** The members that have received an offer, in that order. */
  const offered = new Set<string>();
  for (const name of names) {
    world.add(name, {
      tenants: ({ address, peers, epoch, now }) => {
        const own = { name, address, peers, tags: new Map<string, string>(), config: {}, now };
        const membership = new Membership({ ...own, firstIncarnation: epoch as Incarnation });
        const context = { name, peers, sampler: membership.sampler, epoch };
        const listing = hasDirectory
          ? { directory: new Directory({ name, epoch, peers, zoneOf: () => "" }) }
          : {};
        const antiEntropy = { newsFanout: 1 };
        const machine = mapMachine({ ...context, ...listing }, { antiEntropy }, 1200);
        const handle = machine.handle.bind(machine);
        machine.handle = (input, ...rest) => {
          if (input.type === "message" && input.message.type === "offer") offered.add(name);
          handle(input, ...rest);
        };
        machines.set(name, machine);
        return [membership, ...Object.values(listing), machine];
      },
    });
  }
  const join = { type: "join", id: 1, addresses: [world.addressOf("a")] };
  for (const name of names.slice(1)) world.command(name, "membership", join);
  world.run(3000);
  const command = (name: string, what: AntiEntropyCommand): void =>
    world.command(name, "antiEntropy", what);
  const open = (replica: string): void => {
    const options = { ...OPTIONS, replica, searches: true };
    command(replica, { type: "open", id: 1, store: "m", kind: LAST_WRITER.name, options });
    command(replica, { type: "search", id: 2, store: "m" });
    world.run(1000);
  };
  return { world, command, open, offered, a: machines.get("a")! };
}

test("a store is listed while another member has it open", () => {
  const { world, command, open, a } = cluster(["a", "b", "c"], true);
  open("a");
  expect([a.isListed("m"), a.unlistedMembers]).toEqual([false, []]);
  open("b");
  expect([a.isListed("m"), a.isListed("other")]).toEqual([true, false]);
  command("b", { type: "close", id: 3, store: "m" });
  world.run(1000);
  expect(a.isListed("m")).toBe(false);
});

test("without a directory, each other member is unlisted", () => {
  const { open, a } = cluster(["a", "b", "c"], false);
  open("b");
  expect([a.isListed("m"), a.unlistedMembers.sort()]).toEqual([false, ["b", "c"]]);
});

const SIX = ["a", "b", "c", "d", "e", "f"];

test.for(SIX.slice(1))(
  "without a directory, a declined offer goes next to the member that has compared the store: %s",
  (replica) => {
    const { world, command, open, offered } = cluster(SIX, false);
    open("a");
    open(replica);
    const awaited = { ticket: 7, copies: 1 };
    const mutation = { type: "set", key: "x", value: new Uint8Array(1), awaited };
    const wallMs = 1e12 + world.now;
    command("a", { type: "mutate", id: 3, store: "m", mutation, wallMs });
    world.run(1000);
    expect([...offered].slice(0, 2)).toContain(replica);
    expect(world.events.map(({ event }) => event)).toContainEqual(
      expect.objectContaining({ type: "mapKept", ticket: 7 }),
    );
  },
);
