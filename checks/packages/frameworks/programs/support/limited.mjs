/**
 * Helpers with which the rate-limit programs send requests to their servers.
 * @module
 */
import { until } from "./nodes.mjs";

/** A rate-limit window that is long enough never to end while a program runs. */
export const HOUR_MS = 3_600_000;

/**
 * Waits until the instances share their counts. On a busy machine, that can take longer than the
 * adapter delays the first hits. `hit` counts a hit for a key on one instance, and resolves with
 * the total for that key.
 */
export async function untilShared(hit) {
  let round = 0;
  await until(async () => {
    round++;
    for (let key = 0; key < 12; key++) {
      for (const instance of [0, 1, 2]) {
        if ((await hit(instance, `probe ${round} ${key}`)) !== instance + 1) return false;
      }
    }
    return true;
  });
}

/**
 * Sends requests to the servers round-robin, and resolves with the status and the `Retry-After` of
 * each response.
 */
export async function askInTurn(servers, path, times) {
  const statuses = [];
  const waits = [];
  for (let i = 0; i < times; i++) {
    const { port } = servers[i % servers.length].address();
    const headers = { connection: "close" };
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers });
    await response.arrayBuffer();
    statuses.push(response.status);
    waits.push(Number(response.headers.get("retry-after")));
  }
  return { statuses, waits };
}

/** The expected statuses of `passed` admitted requests followed by `refused` rejected requests. */
export function passedThenRefused(passed, refused) {
  return [...Array(passed).fill(200), ...Array(refused).fill(429)];
}

/** Whether a `Retry-After` value equals `hours`, allowing for the time that a program takes. */
export function isHours(seconds, hours) {
  return seconds <= hours * 3600 && seconds > hours * 3600 - 900;
}
