/** The compiler checks most of this file: an unused `@ts-expect-error` fails the type check. */
import { expect, expectTypeOf, test } from "vitest";
import type { CommandOf, EventOf } from "../../../hearsay/src/runtime/driver/protocol-types.ts";
import type { DriverOptions } from "../../../hearsay/src/runtime/driver/driver.ts";
import type { Driver } from "../../../hearsay/src/node/running/public-driver.ts";
import { NEVER } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Command,
  Instant,
  Message,
  NodeEvent,
  PeerId,
  Rng,
  SessionEffects,
  Tenant,
  TenantEffects,
  TenantInput,
} from "../../../hearsay/src/core/kernel/index.ts";
import type { Membership } from "../../../hearsay/src/gossip/swim/index.ts";
import { Repaired } from "../../../hearsay/src/gossip/repair/index.ts";
import { RumorMongering } from "../../../hearsay/src/gossip/rumor-mongering/index.ts";
import type { Delivered, PublishCommand } from "../../../hearsay/src/gossip/broadcast/index.ts";
import type { Plumtree } from "../../../hearsay/src/gossip/plumtree/index.ts";
import type { HyParView } from "../../../hearsay/src/gossip/hyparview/index.ts";
import { Crowd } from "../crowd/index.ts";
import type { SpanningTree } from "../research/broadcast/index.ts";
import { World } from "../world/world.ts";
import { Cluster } from "./cluster.ts";

interface Say {
  readonly type: "say";
  readonly text: string;
}
interface Said {
  readonly type: "said";
  readonly text: string;
}

class Echo implements Tenant<Message, Say, Said> {
  readonly name = "echo";
  readonly wire = { messages: [] };
  readonly deadline = NEVER;

  handle(
    input: TenantInput<Message, Say>,
    _now: Instant,
    _rng: Rng,
    effects: TenantEffects<Message, Said>,
  ): void {
    if (input.type === "command") effects.notify({ type: "said", text: input.command.text });
  }
}

const payload = Uint8Array.of(7);
const FIRST = 0 as PeerId;

test("a crowd infers its commands and events from its protocols", () => {
  const seen: unknown[] = [];
  const crowd = new Crowd({
    seed: 1,
    size: 2,
    tenants: ({ name, oracle: sampler }) => [
      new Echo(),
      new Repaired(new RumorMongering({ name, epoch: 1, sampler }), { sampler }),
    ],
    onEvent: (_node, event) => {
      if (event.type === "said") seen.push(event.text);
      if (event.type === "delivered") seen.push(event.payload);
    },
  });
  crowd.command(FIRST, "echo", { type: "say", text: "hi" });
  crowd.command(FIRST, "rumor", { type: "publish", topic: "t", payload });
  expect(seen).toEqual(["hi", payload]);
});

test("a crowd refuses a function `tenants` that returns no array", () => {
  const tenants = () => new Echo();
  expect(() => new Crowd({ seed: 1, size: 1, tenants })).toThrow("returns an array of protocols");
});

test("the events of a cluster narrow, with and without further protocols", () => {
  const names: string[] = [];
  const plain = new Cluster({
    seed: 1,
    onEvent: ({ event }) => event.type === "join" && names.push(event.member.name),
  });
  plain.form(["a", "b"]);
  plain.world.run(1000);
  expect(names).toContain("b");

  const cluster = new Cluster({ seed: 1, tenants: () => [new Echo()] });
  cluster.add("a");
  cluster.world.command("a", "echo", { type: "say", text: "hi" });
  const texts = cluster.world.events.flatMap(({ event }) =>
    event.type === "said" ? [event.text] : [],
  );
  expect(texts).toEqual(["hi"]);
  expectTypeOf(new Cluster<Membership>({ seed: 1 }).world).toEqualTypeOf<World<Membership>>();
});

test("a protocol that declares no events keeps working with casts", () => {
  const echo: Tenant<Message, Say> = new Echo();
  const texts: string[] = [];
  const crowd: Crowd = new Crowd({
    seed: 1,
    size: 1,
    tenants: () => [echo],
    onEvent: (_node, event) => event.type === "said" && texts.push((event as Said).text),
  });
  crowd.command(FIRST, "echo", { type: "say", text: "crowd" });
  const world = new World({
    seed: 1,
    onEvent: ({ event }) => event.type === "said" && texts.push((event as Said).text),
  });
  world.add("a", { tenants: () => [echo] });
  world.command("a", "echo", { type: "say", text: "world" });
  expect(texts).toEqual(["crowd", "world"]);
});

test("events and commands have exactly the declared types", () => {
  type Only<E, Type> = Extract<E, { type: Type }>;
  type DriverEvent = Parameters<DriverOptions<Plumtree | Echo>["onEvent"]>[0];
  interface WithSessions extends Tenant {
    handle(
      input: TenantInput,
      now: Instant,
      rng: Rng,
      effects: SessionEffects<Message, Said>,
    ): void;
  }
  expectTypeOf<Only<DriverEvent, "delivered" | "said">>().toEqualTypeOf<Delivered | Said>();
  expectTypeOf<Only<EventOf<SpanningTree>, "delivered">>().toEqualTypeOf<Delivered>();
  expectTypeOf<Only<EventOf<WithSessions>, "said">>().toEqualTypeOf<Said>();
  expectTypeOf<EventOf<Tenant<Message, Say, never>>["type"]>().toEqualTypeOf<
    "linkBroken" | "linksDrained"
  >();
  expectTypeOf<CommandOf<Echo | RumorMongering, "rumor">>().toEqualTypeOf<PublishCommand>();
  expectTypeOf<NodeEvent>().toExtend<EventOf<Plumtree | Tenant>>();
  expectTypeOf<Driver<Echo>>().toExtend<Driver>();
  expectTypeOf<World<Echo>>().toExtend<World>();
  expectTypeOf<Cluster<Echo>>().toExtend<Cluster>();
});

// The functions below are only compiled.

void ((rumors: RumorMongering, isEcho: boolean): [Crowd<Echo | RumorMongering>, Cluster] => {
  const tenants = () => (isEcho ? [new Echo()] : [rumors]);
  const crowd = new Crowd({ seed: 1, size: 1, tenants });
  const cluster = new Cluster({ seed: 1, tenants });
  expectTypeOf(crowd.tenant(FIRST, 0)).toEqualTypeOf<Echo | RumorMongering>();
  return [crowd, cluster];
});

void (<T extends Tenant>(tenant: T, crowd: Crowd<T>): [T, T, Crowd<T>] => {
  const made = new Crowd({ seed: 1, size: 1, tenants: () => [tenant] });
  return [crowd.tenant(FIRST, 0), made.tenant(FIRST, 0), made];
});

void ((driver: Driver<HyParView | Plumtree | Echo>, name: string, command: Command) => {
  driver.command("hyparview", { type: "join", contacts: [] });
  driver.post("plumtree", { type: "publish", topic: "t", payload });
  driver.command(name, { type: "say", text: "hi" });
  // @ts-expect-error the type of the command is unknown
  driver.command("echo", command);
  // @ts-expect-error no protocol has this name
  driver.command("plumtre", { type: "publish", topic: "t", payload });
  // @ts-expect-error the command belongs to another protocol
  driver.command("hyparview", { type: "publish", topic: "t", payload });
  // @ts-expect-error a field is missing
  driver.post("plumtree", { type: "publish" });
  // @ts-expect-error a field has the wrong type
  driver.command("echo", { type: "say", text: 1 });
  // @ts-expect-error a field is unknown
  driver.command("echo", { type: "say", text: "hi", loud: true });
});

void ((world: World<Echo>, cluster: Cluster, crowd: Crowd<RumorMongering>) => {
  // @ts-expect-error the command is unknown
  world.command("a", "echo", { type: "shout" });
  // @ts-expect-error a field is missing
  cluster.world.command("a", "membership", { type: "leave" });
  // @ts-expect-error a field has the wrong type
  crowd.command(FIRST, "rumor", { type: "publish", topic: "t", payload: "hi" });
  // @ts-expect-error no protocol emits this event
  world.events.some(({ event }) => event.type === "delivered");
  // @ts-expect-error the event has no such field
  world.events.some(({ event }) => event.type === "said" && event.payload);
});

void ((effects: TenantEffects<Message, Said>) => {
  // @ts-expect-error the protocol has not declared this event
  effects.notify({ type: "shouted", text: "hi" });
});
