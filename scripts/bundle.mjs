/**
 * Bundles `build/`, the output of the compiler, into `dist/`, which the packages publish.
 *
 *     packages/hearsay/dist   a file for each subpath and shared ones, for `import` and for `require`; declarations
 *     packages/lab/dist       index.js, a file for what each command needs, and the modules that its threads load
 *     packages/agent/dist     hearsay.js, and the same: everything inside but @hearsay/lab; page/ has the dashboard,
 *                             and bytecode/ has the compiled code of commands
 *     packages/adapters/dist  a file for each subpath, for `import` and for `require`; declarations
 *
 * A package whose `dist/` is newer than its sources is skipped. `npm run build` runs this after the
 * compiler. Arguments choose some of the parts: `node scripts/bundle.mjs agent pages`.
 * @module
 */
import { bundleAdapters } from "./bundle/adapters.mjs";
import { bundleAgent } from "./bundle/agent.mjs";
import { bundleLab } from "./bundle/lab.mjs";
import { bundleLibrary } from "./bundle/library.mjs";
import { bundlePages } from "./bundle/pages.mjs";

const parts = {
  library: bundleLibrary,
  lab: bundleLab,
  agent: bundleAgent,
  adapters: bundleAdapters,
  pages: bundlePages,
};
const chosen = process.argv.slice(2);
const unknown = chosen.filter((name) => !(name in parts));
if (unknown.length > 0) throw new Error(`unknown parts of the bundle: ${unknown.join(", ")}`);
for (const [name, bundle] of Object.entries(parts)) {
  if (chosen.length === 0 || chosen.includes(name)) await bundle();
}
