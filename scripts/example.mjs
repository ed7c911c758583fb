// `npm run example NAME` runs an example, after installing and building if necessary. Without a
// name, it lists the examples.
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { bootstrap, root } from "./bootstrap.mjs";
import { runChild } from "./run-child.mjs";

const folder = join(root, "examples");
const files = new Map([
  ...readdirSync(folder)
    .filter((file) => file.endsWith(".ts"))
    .map((file) => /** @type {const} */ ([basename(file, ".ts"), file])),
  ["catalogue", "catalogue/start.mjs"],
  ["partitioned-store", "partitioned-store/start.ts"],
]);
const name = process.argv[2];
const chosen = files.get(basename(name ?? "", ".ts"));

if (name === undefined) {
  for (const [title, file] of files) {
    const [summary = ""] = readFileSync(join(folder, file), "utf8").split("\n", 1);
    console.log(`${title.padEnd(23)}${summary.replace("// ", "")}`);
  }
} else if (chosen !== undefined) {
  bootstrap("build", ["library"]);
  runChild(["--enable-source-maps", join(folder, chosen)], process.cwd());
} else {
  console.error(`There is no example "${name}". To list the examples, run: npm run example`);
  process.exitCode = 2;
}
