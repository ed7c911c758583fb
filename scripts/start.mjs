// `npm start -- <args>` runs a demo cluster, after installing and building if necessary.
import { join } from "node:path";
import { bootstrap, root } from "./bootstrap.mjs";
import { runChild } from "./run-child.mjs";

// Skip the library's own bundle: the agent already contains the library, and that bundle takes
// longer than the rest of the build.
bootstrap("build", ["agent", "pages"]);
const program = join(root, "packages", "agent", "bin", "hearsay.js");
runChild([program, "demo", ...process.argv.slice(2)], process.cwd());
