// Loads each given module with `import` or `require`, and prints the names of its values.
import { createRequire } from "node:module";

const [how, ...subpaths] = process.argv.slice(2);
const require = createRequire(import.meta.url);
/** @type {Record<string, string[]>} */
const values = {};
for (const subpath of subpaths) {
  const found = how === "require" ? require(subpath) : await import(subpath);
  values[subpath] = Object.keys(found).filter((name) => found[name] !== undefined);
}
console.log(JSON.stringify(values));
