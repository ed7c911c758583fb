// `npm run clean` removes all build output. Use it when a deleted source file has left its output
// behind.
import { rmSync } from "node:fs";
import { root } from "./bootstrap.mjs";
import { outputFolders } from "./build-info.mjs";

for (const folder of outputFolders(root)) rmSync(folder, { recursive: true, force: true });
