// The `prepare` script, which npm and pnpm run to build an install from git
// (docs/internals/conventions.md#installs-from-git).
import { existsSync } from "node:fs";
import { join } from "node:path";
import { build, install, root } from "./bootstrap.mjs";
import { discardStaleBuildInfo } from "./build-info.mjs";

const hasCompiler = existsSync(join(root, "node_modules", "typescript"));
const command = process.env["npm_command"] ?? "";

// Before version 12, npm passes `--global` on to the install that should provide the compiler.
if (process.env["npm_config_global"] && !hasCompiler) {
  process.stderr.write(
    "This version of npm cannot build a global install from git. Run `npm pack` with the same " +
      "address, and install the resulting file globally. See docs/install.md.\n",
  );
  process.exit(1);
}

// `npm install` provides the compiler before it runs this script, but these commands do not.
if (!hasCompiler && ["run", "run-script", "pack"].includes(command)) install("build");
discardStaleBuildInfo(root);

// `npx hearsay` in a clone links this package, which runs `prepare` each time.
const isBuilt = existsSync(join(root, "packages", "agent", "dist", "hearsay.js"));
// The root package contains the first three parts. The lab is built too, because `npx hearsay sim`
// needs it in a clone.
if (command !== "exec" || !isBuilt) build("build", ["library", "adapters", "agent", "lab"]);
