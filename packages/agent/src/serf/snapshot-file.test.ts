import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { VirtualCluster } from "hearsay/sim";
import { expect, onTestFinished, test } from "vitest";
import { SerfSnapshot } from "./snapshot-file.ts";

const silent = { info: () => {}, warn: () => {} };

function fileWith(text: string) {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-serf-snapshot-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "snapshot");
  writeFileSync(file, text);
  return file;
}

test("a line that a full disk has cut off does not swallow the next one", () => {
  const file = fileWith("alive: web-1 10.0.0.1:7946\nalive: web-2 10.0.");
  new SerfSnapshot(file, false, silent).close(true);
  expect(readFileSync(file, "utf8")).toBe("alive: web-1 10.0.0.1:7946\nleave\n");
});

test("a snapshot that has failed is written once more when it closes", () => {
  const file = fileWith("alive: web-1 10.0.0.1:7946\n");
  const snapshot = new SerfSnapshot(file, false, silent);
  rmSync(dirname(file), { recursive: true });
  expect(snapshot.close(true)).toBe(false);
  mkdirSync(dirname(file));
  expect(snapshot.close(false)).toBe(true);
  expect(readFileSync(file, "utf8")).toBe("alive: web-1 10.0.0.1:7946\n");
});

test("a snapshot with members and no clock brings the events that were missed", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const other = await cluster.launch({ name: "other" });
    await other.serf.event("deploy", "while-away");
    await cluster.sleep("1m");
    const node = await cluster.launch({ name: "moving" });
    const got: string[] = [];
    node.serf.on("event", ({ name }) => got.push(name));
    const snapshot = new SerfSnapshot(fileWith(`alive: other ${other.address}\n`), false, silent);
    await snapshot.resume(node, true);
    await snapshot.rejoin(node);
    await cluster.sleep("10s");
    expect(got).toEqual(["deploy"]);
  });
});
