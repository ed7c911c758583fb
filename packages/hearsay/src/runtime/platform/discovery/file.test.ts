import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { queryOf } from "../test/discovery-query.ts";
import { fileDiscovery } from "./file.ts";

test.each([
  ["UTF-16", Buffer.from("\uFEFF# Zoë's\r\n10.0.0.1\r\n10.0.0.2\r\n", "utf16le")],
  ["Latin-1", Buffer.from("# Zoë's\n10.0.0.1\n10.0.0.2\n", "latin1")],
])("a list in %s is read", async (_, bytes) => {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "list"), bytes);
  const found = await fileDiscovery(join(folder, "list")).find(queryOf());
  expect(found).toEqual(["10.0.0.1", "10.0.0.2"]);
});
