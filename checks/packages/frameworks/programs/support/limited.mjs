/**
 * What the programs for rate limits share: requests to their servers.
 * @module
 */
import { until } from "./nodes.mjs";

/** No window ends while a program runs. */
export const HOUR_MS = 3_600_000;

/**
 * Waits until the instances count together: on a busy machine, that can take longer than first hits wait.
 * `hit` counts a key at an instance, and resolves with its number.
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

/** Asks the servers in turn, and resolves with the status and the `Retry-After` of each answer. */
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

/** The statuses of so many requests within a limit, and so many beyond it. */
export function passedThenRefused(passed, refused) {
  return [...Array(passed).fill(200), ...Array(refused).fill(429)];
}

/** Whether a `Retry-After` is that many hours, less the time that a program may take. */
export function isHours(seconds, hours) {
  return seconds <= hours * 3600 && seconds > hours * 3600 - 900;
}
