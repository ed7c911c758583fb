import { lstatSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { changeTags, givenTags } from "../http/routes/tag-changes.ts";
import { FakeNode } from "../test/fake-node.ts";
import { readTagsFile, savedTags } from "./tags-file.ts";

const folder = mkdtempSync(join(tmpdir(), "hearsay-tags-"));
const logger = { error: () => expect.unreachable() };

afterAll(() => rmSync(folder, { recursive: true }));

it("has each change, and none that the node refuses", async () => {
  const file = join(folder, "tags");
  const tagged = savedTags(file, new FakeNode(), logger);
  await tagged.setTags({ a: "1" });
  await changeTags(tagged, { b: "2" }, []);
  await expect(tagged.setTags({ hs: "x" })).rejects.toMatchObject({ code: "ERR_OPTION" });
  expect(readTagsFile(file)).toEqual({ a: "1", b: "2" });
});

it("that cannot be written keeps the tags from changing", async () => {
  const node = new FakeNode();
  const change = savedTags(join(folder, "none", "tags"), node, logger).setTags({ a: "1" });
  await expect(change).rejects.toMatchObject({ code: "ERR_TAGS_FILE" });
  expect(givenTags(node.local)).not.toHaveProperty("a");
});

it.each([
  ['{\n  "a": "1",\n  "port": 80\n}', ':3:11: "port": expected a string, got a number; put it in'],
  ['{"zone": null}', ':1:10: "zone": expected a string, got null'],
  ['{"roles": ["a"]}', ':1:11: "roles": expected a string, got a list'],
  ['["a"]', ': expected a JSON object of strings, such as {"role": "web"}, got a list'],
])("%j is refused with the place and the cause", (text, message) => {
  const file = join(folder, "wrong");
  writeFileSync(file, text);
  expect(() => readTagsFile(file)).toThrow(`${file}${message}`);
});

it.skipIf(process.platform === "win32")("is written behind a link", async () => {
  const [file, link] = [join(folder, "kept"), join(folder, "link")];
  writeFileSync(file, "{}");
  symlinkSync(file, link);
  await savedTags(link, new FakeNode(), logger).setTags({ a: "1" });
  expect([lstatSync(link).isSymbolicLink(), readTagsFile(file)]).toEqual([true, { a: "1" }]);
});
