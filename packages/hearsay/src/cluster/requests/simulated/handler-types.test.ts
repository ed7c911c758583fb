/** `tsc` checks the claims about types. */
import { expect, expectTypeOf, test } from "vitest";
import * as z from "zod";
import { defineRequest } from "../../../entry/index.ts";
import type { HearsayNode, RequestHandler } from "../../../entry/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

interface Seat {
  status: "ok" | "full";
  rows?: string[];
}

const seat = (name: string) => defineRequest<number, Seat>(name);

test("a handler may answer with a literal of a union", async () => {
  const cluster = new VirtualCluster();
  const node = await cluster.launch({ name: "a" });
  const answer = z.object({ status: z.enum(["ok", "full"]) });
  node.handle(seat("sync"), () => ({ status: "ok" }));
  node.handle(seat("async"), async () => ({ status: "ok" }));
  node.handle(seat("array"), async (row) => ({ status: "ok", rows: [row.toFixed()] }));
  node.handle(seat("promise"), () => new Promise((resolve) => resolve({ status: "ok" })));
  node.handle(defineRequest("schema", { answer }), async () => ({ status: "ok" }));
  node.handle<number, Seat>("explicit", async () => ({ status: "ok" }));
  node.handle(seat("stream"), async function* () {
    yield { status: "ok" };
  });
  // @ts-expect-error It is no status.
  node.handle(seat("wrong"), async () => ({ status: "gone" }));
  // @ts-expect-error The value is a number.
  node.handle(seat("text"), (row: string) => ({ status: "ok" as const, rows: [row] }));
  for (const name of ["sync", "async", "array", "promise", "schema", "explicit"]) {
    const { status } = await cluster.run(() => node.requestTo("a", seat(name), 1));
    expect(status).toBe("ok");
  }
});

function register<V, A>(node: HearsayNode, handler: RequestHandler<V, A>): void {
  node.handle(defineRequest<V, A>("generic"), handler);
}

test("the type of the value comes from the definition, or from the handler", async () => {
  const cluster = new VirtualCluster();
  const node = await cluster.launch({ name: "a" });
  node.handle(seat("defined"), (row) => {
    expectTypeOf(row).toEqualTypeOf<number>();
    return { status: "ok" as const };
  });
  node.handle("untyped", (value) => void expectTypeOf(value).toBeUnknown());
  node.handle("annotated", (text: string, { from }) => text + from);
  register(node, (text: string) => text.length);
  const ask = (name: string) => cluster.run(() => node.requestTo("a", name, "to "));
  expect([await ask("annotated"), await ask("generic")]).toEqual(["to a", 3]);
});
