/** What the durable replicas of a migrating map report about the other replicas. */
import { expect, test } from "vitest";
import { failureOf, simulate } from "../../../cluster/maps/api/test/durable-cluster.ts";

test("only the failure of the last replica without the option is reported as a loss", () =>
  simulate(async ({ cluster, node, replica, troubles }) => {
    for (const name of ["old-1", "old-2"]) await (await node(name)).map("m").ready();
    await replica("new");
    const losses = (): string[] =>
      troubles
        .filter((trouble) => trouble.node === "new" && trouble.code === "ERR_MEMORY_LOST")
        .map(({ message }) => message);
    await cluster.kill("old-1");
    await cluster.sleep("10s");
    expect(losses()).toEqual([]);
    await cluster.kill("old-2");
    await cluster.sleep("10s");
    expect(losses()).toEqual([expect.stringContaining("old-2, the last replica")]);
  }));

test("an update that times out names the replica whose import has not finished", () =>
  simulate(async ({ cluster, database, node, replica }) => {
    const old = await node("old");
    await old.map("m").ready();
    const map = await replica("new");
    await replica("stuck");
    database.cutOff.add("stuck");
    await old.map("m").set("n", 1);
    await old.close();
    await cluster.sleep("1s");
    expect(await failureOf(map.add("n", 1, { timeoutMs: 500 }))).toMatchObject({
      code: "ERR_TIMEOUT",
      message: expect.stringMatching(/did not run: the import .* not finished on stuck$/) as string,
    });
  }));
