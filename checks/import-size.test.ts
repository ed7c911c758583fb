/**
 * The time of `import "hearsay"` grows with the code that it reads. One import of a constant from a protocol's file can bring the
 * whole protocol back. `bench/import.mjs` measures the time.
 */
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { expect, test } from "vitest";

const MAX_BYTES = 387_000;

test("an import of the library reads three files of limited size, and no protocols", () => {
  const files = new Set([new URL("../packages/hearsay/dist/index.js", import.meta.url).href]);
  let read = "";
  // A set grows while it is walked.
  for (const file of files) {
    const code = readFileSync(new URL(file), "utf8");
    read += code;
    for (const [, path = ""] of code.matchAll(/(?:from|import)"(\.[^"]+)"/gu)) {
      files.add(new URL(path, file).href);
    }
  }
  const names = Array.from(files, (file) => basename(file));
  expect(names.toSorted()).toEqual(["index.js", "main-node.js", "main.js"]);
  expect(read.length).toBeLessThan(MAX_BYTES);
  expect(read.match(/\P{ASCII}/gu)).toBeNull();
});
