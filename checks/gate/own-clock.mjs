/**
 * When loaded with `node --import`, this module makes `performance.now()` exclude the time that the
 * process has spent waiting for a CPU.
 *
 * Nodes measure their timeouts with that clock. A program whose nodes share one process therefore
 * behaves the same on a busy machine as on an idle one, and only takes longer. The module works on
 * Linux and has no effect elsewhere.
 * @module
 */
import { existsSync, openSync, readSync } from "node:fs";

/**
 * The second field of this file is the time in ns that the main thread has waited in a run queue.
 */
const STATISTICS = "/proc/self/schedstat";
/**
 * The statistics are read again only after the clock has advanced by more than this. A shorter wait
 * does not matter, because timers have a resolution of 1 ms.
 */
const SMALL_STEP_MS = 1;

if (existsSync(STATISTICS)) {
  const [file, bytes] = [openSync(STATISTICS, "r"), Buffer.alloc(128)];
  const realNow = performance.now.bind(performance);
  let [readAt, waitedMs, latest] = [0, 0, 0];
  performance.now = () => {
    const now = realNow();
    if (now - readAt > SMALL_STEP_MS) {
      const text = bytes.toString("latin1", 0, readSync(file, bytes, 0, bytes.length, 0));
      [readAt, waitedMs] = [now, Number(text.split(" ")[1]) / 1e6];
    }
    return (latest = Math.max(latest, now - waitedMs));
  };
}
