import { expect, test } from "vitest";
import type { RowWrite } from "../../../hearsay/src/core/kernel/index.ts";
import { VirtualCluster } from "./virtual-cluster.ts";
import { VirtualDatabase } from "./virtual-database.ts";

function put(key: string): RowWrite[] {
  return [{ map: "m", key, writer: key, value: Uint8Array.of(1), ttlMs: undefined }];
}

/** Runs a test with the rows as the process of a node `a` sees them. */
function scene(body: (given: Awaited<ReturnType<typeof setUp>>) => Promise<void>) {
  const cluster = new VirtualCluster();
  return () => cluster.run(async () => body(await setUp(cluster)));
}

async function setUp(cluster: VirtualCluster) {
  const database = new VirtualDatabase(cluster);
  const { rows } = database.client("a").connect(undefined);
  await cluster.form(["a"]);
  const settled: string[] = [];
  const send = (key: string): void => void rows.write(put(key)).then(() => settled.push(key));
  return { cluster, database, rows, settled, send };
}

test(
  "a killed process gets no reply and sends no more, but its write commits",
  scene(async ({ cluster, database, settled, send }) => {
    send("before");
    await cluster.restart("a");
    send("after");
    await cluster.sleep("1s");
    expect(settled).toEqual([]);
    expect(database.row("m", "before")).toBeDefined();
    expect(database.row("m", "after")).toBeUndefined();
  }),
);

test(
  "a paused process gets its reply when it resumes",
  scene(async ({ cluster, settled, send }) => {
    send("k");
    cluster.pause("a", "2s");
    await cluster.sleep("1s");
    expect(settled).toEqual([]);
    await cluster.sleep("2s");
    expect(settled).toEqual(["k"]);
  }),
);

test(
  "a failure says whether the write may have happened",
  scene(async ({ database, rows }) => {
    const refusal = { code: "ERR_DATABASE", mayHaveRun: false };
    database.isDown = true;
    await expect(rows.write(put("k"))).rejects.toMatchObject(refusal);
    database.mend();
    database.refused.add("a");
    await expect(rows.write(put("k"))).rejects.toMatchObject(refusal);
    expect((await database.connect(undefined).rows.load("m", undefined, 9)).items).toEqual([]);
    database.mend();
    database.losesAnswers = true;
    await expect(rows.write(put("k"))).rejects.toMatchObject({ ...refusal, mayHaveRun: true });
    expect(database.row("m", "k")).toBeDefined();
    expect(database.calls["rows.write"]).toBe(3);
  }),
);

test(
  "calls to a paused database run afterwards, and calls of a cut-off machine never",
  scene(async ({ cluster, database, settled, send }) => {
    database.isPaused = true;
    send("paused");
    database.cutOff.add("a");
    send("cut off");
    await cluster.sleep("5s");
    expect(database.row("m", "paused")).toBeUndefined();
    database.mend();
    await cluster.sleep("1s");
    expect(settled).toEqual(["paused"]);
  }),
);

test(
  "a late commit has the earlier stamp, and `changes` still returns it",
  scene(async ({ cluster, database, rows, settled, send }) => {
    const start = await rows.changes(undefined, 9);
    database.commitDelayMs = 5000;
    send("late");
    await cluster.sleep(10);
    database.mend();
    await rows.write(put("prompt"));
    const first = await rows.changes(start.cursor, 9);
    expect(first.items.map(({ key }) => key)).toEqual(["prompt"]);
    await cluster.until(() => settled.length === 1);
    const [again, late] = (await rows.changes(first.cursor, 9)).items;
    expect([again?.key, late?.key]).toEqual(["prompt", "late"]);
    expect(late?.stamp).toBeLessThan(again?.stamp as number);
  }),
);

test(
  "a restore removes later commits, and `changes` reports it once",
  scene(async ({ database, rows }) => {
    await rows.write(put("kept"));
    const backup = database.backup();
    await rows.write(put("lost"));
    const { cursor } = await rows.changes(undefined, 9);
    database.restore(backup);
    expect((await rows.load("m", undefined, 9)).items.map(({ key }) => key)).toEqual(["kept"]);
    const changes = await rows.changes(cursor, 9);
    expect(changes.isRestored).toBe(true);
    expect((await rows.changes(changes.cursor, 9)).isRestored).toBe(false);
  }),
);

test("a node that starts during a long outage finds the nodes whose entries have expired", async () => {
  const cluster = new VirtualCluster();
  const database = new VirtualDatabase(cluster);
  await cluster.run(async () => {
    await (await cluster.launch({ name: "a", database })).ready();
    database.isDown = true;
    await cluster.sleep("1m");
    const late = await cluster.launch({ name: "b", database });
    // The new node reaches the database first.
    database.refused.add("a");
    database.isDown = false;
    await late.ready();
    expect(
      late
        .members()
        .map(({ name }) => name)
        .toSorted(),
    ).toEqual(["a", "b"]);
  });
});

test(
  "the row count covers all clusters, and includes deletions",
  scene(async ({ database, rows }) => {
    await rows.write([...put("kept"), ...put("deleted")]);
    await rows.write([{ ...put("deleted")[0]!, writer: "later", value: undefined }]);
    await database.connect("other").rows.write(put("kept"));
    expect(database.rowCount).toBe(3);
  }),
);
