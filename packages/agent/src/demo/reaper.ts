/**
 * Kills the demo's agents when the demo itself cannot, after a kill -9 or a crash.
 *
 *     demo ── "+4711", "-4711" ──▶ reaper        end of input: SIGKILL for all agents still listed
 *
 * The reaper is a separate process in its own session, because a paused agent cannot exit by
 * itself.
 * @module
 */
import { createInterface } from "node:readline";

const pids = new Set<number>();

for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", "SIGUSR1"] as const)
  process.on(signal, () => {});

const lines = createInterface({ input: process.stdin });
lines.on("line", (line) => {
  const pid = Number(line.slice(1));
  if (!Number.isSafeInteger(pid) || pid <= 1) return;
  if (line.startsWith("+")) pids.add(pid);
  else pids.delete(pid);
});
lines.on("close", () => {
  for (const pid of pids) {
    try {
      process.kill(pid, "SIGKILL");
    } catch {
      // The process has already exited.
    }
  }
});
