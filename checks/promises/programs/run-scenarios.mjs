// Runs every scenario file in a directory, and prints the results, keyed by file name.
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { runScenario } from "hearsay/sim";

const [directory = ""] = process.argv.slice(2);
/** @type {Record<string, string>} */
const told = {};
for (const file of readdirSync(directory)) {
  const text = readFileSync(join(directory, file), "utf8");
  try {
    told[file] = runScenario(text, { wire: "bytes" });
  } catch (error) {
    told[file] = String(error);
  }
}
console.log(JSON.stringify(told));
