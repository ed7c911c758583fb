import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { queryOf } from "../test/discovery-query.ts";
import { fileDiscovery } from "./file.ts";

const LIST = "# Zoë's\r\n10.0.0.1\r\n10.0.0.2\r\n";

async function find(bytes: Buffer): Promise<unknown> {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "list"), bytes);
  return fileDiscovery(join(folder, "list")).find(queryOf());
}

test("a list may have a byte-order mark and Windows line endings", async () => {
  expect(await find(Buffer.from(`\uFEFF${LIST}`))).toEqual(["10.0.0.1", "10.0.0.2"]);
});

test.each([
  ["UTF-16", Buffer.from(`\uFEFF${LIST}`, "utf16le")],
  ["UTF-16 without a byte-order mark", Buffer.from("10.0.0.1", "utf16le")],
  ["Latin-1", Buffer.from(LIST, "latin1")],
])("a list in %s is refused", async (_, bytes) => {
  await expect(find(bytes)).rejects.toThrow("save it as UTF-8");
});
