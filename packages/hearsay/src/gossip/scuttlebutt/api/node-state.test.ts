import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { SILENT } from "../../../runtime/host/clock.ts";
import { textEncoding } from "../../../runtime/encoding/topic-encoding.ts";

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
