// `npm run clean`: removes what builds wrote, for when a deleted source left its output behind.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { root } from "./bootstrap.mjs";

const packages = ["hearsay", "terminal", "lab", "agent", "adapters"].map((name) =>
  join("packages", name),
);
for (const folder of [...packages, "bench", "interop", "fuzz", "checks"]) {
  for (const output of ["build", "dist"]) {
    rmSync(join(root, folder, output), { recursive: true, force: true });
  }
}
