/**
 * `import "hearsay"` leaves the protocols to the first `start()` (decision 0020). `checks/tarballs.mjs` reports the size of the
 * import, and `bench/import.mjs` measures its time.
 */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename } from "node:path";
import { expect, test } from "vitest";
import { importedFiles } from "./tarballs.mjs";

test("an import of the library reads three files, in ASCII, and not the file of the protocols", () => {
  const files = importedFiles();
  const names = Array.from(files.keys(), (file) => basename(file));
  expect(names.toSorted()).toEqual(["index.js", "main-node.js", "main.js"]);
  expect([...files.values()].join("").match(/\P{ASCII}/gu)).toBeNull();
});

// Node crashes in a `require` of a file that an `import()` has begun to load.
test("a require of the library or of an adapter needs no file that start() imports", () => {
  const { resolve } = createRequire(import.meta.url);
  expect(basename(resolve("hearsay"))).toBe("whole.js");
  const kernel = readFileSync(resolve("hearsay/kernel"), "utf8");
  expect(new Set(kernel.match(/shared\/[\w-]+\.js/gu))).not.toContain("shared/protocols.js");
});
