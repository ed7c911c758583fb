/**
 * For `node --import`: `performance.now()` leaves out the time in which the process has waited for a processor.
 *
 * Nodes take their time limits from that clock. So a program whose nodes share one process runs on a busy machine as on an idle one,
 * only later. It needs Linux, and changes nothing elsewhere.
 * @module
 */
import { existsSync, openSync, readSync } from "node:fs";

/** Its second field is the ns that the main thread has waited in a run queue. */
const STATISTICS = "/proc/self/schedstat";
/**
 * A step of the clock below this hides no wait that matters, and saves a read. Timers have whole
 * ms.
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
