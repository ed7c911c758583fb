/**
 * Prepares a clone for the rest of a script in `package.json`:
 *
 *     node scripts/ensure.mjs bundles && …        builds the packages, without checking types
 *     node scripts/ensure.mjs dependencies && …   installs everything, including the test tools
 * @module
 */
import { bootstrap, install } from "./bootstrap.mjs";

/** @type {ReadonlyMap<string, () => void>} */
const NEEDS = new Map([
  ["bundles", () => bootstrap("build")],
  ["dependencies", () => install("development")],
]);

const [need = ""] = process.argv.slice(2);
const provide = NEEDS.get(need);
if (provide === undefined) {
  throw new Error(`unknown need "${need}"; name one of: ${[...NEEDS.keys()].join(", ")}`);
}
provide();
