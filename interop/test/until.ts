import { setTimeout as sleep } from "node:timers/promises";
import { promptly } from "../../scripts/gate.mjs";

/** News that gossip has missed comes with a state exchange. Serf begins its first within 60 s, and two may be needed. */
const TIMEOUT_MS = 120_000;

/**
 * Waits until a condition holds, and returns the ms that it took. The error says what it waited
 * for: a function can say what there is instead. Only the nightly run insists on a short `boundMs`.
 */
export async function until(
  what: string | (() => string),
  boundMs: number,
  holds: () => boolean | Promise<boolean>,
): Promise<number> {
  const limitMs = promptly(boundMs, TIMEOUT_MS);
  const startedAt = performance.now();
  for (;;) {
    const askedAt = performance.now();
    const isSo = await Promise.resolve(holds()).catch(() => false);
    const now = performance.now();
    if (isSo) return now - startedAt;
    if (now - startedAt > limitMs)
      throw new Error(`not within ${limitMs} ms: ${typeof what === "string" ? what : what()}`);
    // Some conditions start processes. Asking must not keep the machine busy.
    await sleep(Math.min(50 + 10 * (now - askedAt), 50 + (now - startedAt) / 4, 1500));
  }
}
