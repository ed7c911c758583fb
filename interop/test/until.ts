/**
 * Waits until a condition holds, and returns the ms that it took. The error says what it waited
 * for: a function can say what there is instead.
 */
export async function until(
  what: string | (() => string),
  boundMs: number,
  holds: () => boolean | Promise<boolean>,
): Promise<number> {
  const startedAt = performance.now();
  for (;;) {
    if (await Promise.resolve(holds()).catch(() => false)) return performance.now() - startedAt;
    if (performance.now() - startedAt > boundMs)
      throw new Error(`not within ${boundMs} ms: ${typeof what === "string" ? what : what()}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}
