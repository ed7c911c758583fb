/** The compiler checks this file; the functions are never called. */
import { expectTypeOf, test } from "vitest";
import { defineRequest } from "../../../entry/index.ts";
import type {
  HearsayEvent,
  HearsayNode,
  RequestDefinition,
  SerfNotice,
} from "../../../entry/index.ts";
import type { GossipNode } from "../../../entry/gossip.ts";

/** The event types for which `on` would give its listener `never`. */
type WithoutEvent<Event extends { readonly type: string }> = {
  [Type in Event["type"]]: [Extract<Event, { type: Type }>] extends [never] ? Type : never;
}[Event["type"]];

test("the listener of every event type gets its event", () => {
  expectTypeOf<WithoutEvent<HearsayEvent>>().toBeNever();
  expectTypeOf<WithoutEvent<SerfNotice>>().toBeNever();
  expectTypeOf((node: HearsayNode, gossip: GossipNode) => {
    node.on("neighbourUp", ({ name }) => expectTypeOf(name).toEqualTypeOf<string>());
    gossip.on("neighbourDown", ({ name }) => expectTypeOf(name).toEqualTypeOf<string>());
  }).toBeFunction();
});

test("a request needs its value, unless the type allows undefined", () => {
  const total = defineRequest<number[], number>("total");
  expectTypeOf(<V, A>(node: HearsayNode, generic: RequestDefinition<V, A>, value: V) => [
    node.request(total, "key", [1], { timeoutMs: 5 }),
    node.request(generic, "key", value),
    node.request<string>("ping", "key"),
    node.request(defineRequest<void, number>("ping"), "key"),
    node.request(defineRequest<number | undefined, number>("ping"), "key"),
    // @ts-expect-error The value is missing.
    node.request(total, "key"),
    // @ts-expect-error The value is missing.
    node.requestTo("ann", total),
    // @ts-expect-error The value is missing.
    node.stream(total, "key"),
    // @ts-expect-error The value is missing.
    node.streamFrom("ann", total),
  ]).toBeFunction();
});
