import { rmSync } from "node:fs";
import { PATIENCE_MS } from "../../scripts/gate.mjs";

/** Removes the folder of processes that were just killed. They, or their scripts, may still make a file in it. */
export function removeFolder(folder: string): void {
  const end = performance.now() + PATIENCE_MS;
  for (;;) {
    try {
      return rmSync(folder, { recursive: true, force: true });
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== "ENOTEMPTY" || performance.now() > end) throw error;
    }
  }
}
