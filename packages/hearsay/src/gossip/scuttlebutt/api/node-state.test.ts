import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { SILENT } from "../../../runtime/host/clock.ts";
import { bytesEncoding, textEncoding } from "../../../runtime/encoding/topic-encoding.ts";

test("the state is iterated by its changes, without values that do not decode, which are logged", async () => {
  const cluster = new VirtualCluster();
  const logged: unknown[][] = [];
  const log = (...line: unknown[]) => void logged.push(line);
  const [a, b] = await cluster.form(["a", "b"], (name) => {
    if (name === "a") return { logger: { ...SILENT, debug: log, warn: log } };
    return { state: { encoding: textEncoding as never } };
  });
  const changes = a.state[Symbol.asyncIterator]();
  const { value } = await cluster.run(async () => {
    await b.state.set("broken", "{");
    await b.state.set("load", "7");
    return changes.next();
  });
  expect(value).toEqual({ type: "set", member: "b", key: "load", value: 7 });
  expect(logged).toContainEqual([
    expect.objectContaining({ member: "b", key: "broken" }),
    "a value of a member's state does not decode",
  ]);
});

test("a program that changes the bytes that it has read does not change the state", async () => {
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"], { state: { encoding: bytesEncoding as never } });
  const written = new Uint8Array(1000).fill(1);
  const changes = b.state[Symbol.asyncIterator]();
  const { value: change } = await cluster.run(async () => {
    await a.state.set("bytes", written);
    return changes.next();
  });
  const read = () => [a, b].map(({ state }) => state.get("a", "bytes") as Uint8Array);
  for (const bytes of [change.value as Uint8Array, ...read()]) bytes.fill(9);
  expect(read()).toEqual([written, written]);
});
