// Background jobs for the chat.
// hearsay has no work queue, so pg-boss stores the jobs in the same database. See docs/jobs.md#queues.

const QUEUE = "mail";

/** @typedef {{ pin: number }} Mail */
/** @typedef {{ send(data: Mail): Promise<unknown>, stop(): unknown }} Jobs */

/**
 * Starts the worker. Without a database, `send` runs the job at once.
 * @param {import("pg").Pool | undefined} pool
 * @param {(data: Mail) => unknown} run
 * @returns {Promise<Jobs>}
 */
export async function startJobs(pool, run) {
  if (!pool) return { send: async (data) => run(data), stop() {} };

  const { PgBoss } = await import("pg-boss");
  /** @type {import("pg-boss").Db} */
  const db = { executeSql: (text, values) => pool.query(text, values) };
  // The job of a crashed instance expires, and another instance notices that and retries it.
  const intervals = { superviseIntervalSeconds: 5, monitorIntervalSeconds: 5 };
  const boss = new PgBoss({ db, schedule: false, ...intervals });
  await boss.on("error", console.error).start();
  await boss.createQueue(QUEUE, { expireInSeconds: 10, retryLimit: 10 });
  await boss.work(QUEUE, { burstWhenBatchFull: true }, async ([job]) => {
    await run(/** @type {Mail} */ (job?.data));
  });

  return { send: (data) => boss.send(QUEUE, data), stop: () => boss.stop() };
}
