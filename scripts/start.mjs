// `npm start -- <args>`: from a fresh clone to a running demo cluster.
import { join } from "node:path";
import { bootstrap, root } from "./bootstrap.mjs";
import { runChild } from "./run-child.mjs";

// The agent contains the library, whose own bundle takes longer than the rest of the build.
bootstrap("build", ["agent", "pages"]);
const program = join(root, "packages", "agent", "bin", "hearsay.js");
runChild([program, "demo", ...process.argv.slice(2)], process.cwd());
