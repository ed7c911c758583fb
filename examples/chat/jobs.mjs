// Background jobs for the chat.
// hearsay has no work queue, so pg-boss stores the jobs in the same database. See docs/jobs.md#queues.
import { setTimeout as sleep } from "node:timers/promises";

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

  const { default: PgBoss } = await import("pg-boss");
  /** @type {import("pg-boss").Db} */
  const db = { executeSql: (text, values) => pool.query(text, values) };
  const boss = new PgBoss({ db, schedule: false, maintenanceIntervalSeconds: 5 });
  // pg-boss can fail if several instances create its schema concurrently, so take a lock.
  const turn = await pool.connect();
  try {
    await turn.query("BEGIN; SELECT pg_advisory_xact_lock(hashtext('chat jobs'))");
    await boss.on("error", console.error).start();
    // The job of a crashed instance expires, and another instance retries it.
    await boss.createQueue(QUEUE, { name: QUEUE, expireInSeconds: 10, retryLimit: 10 });
  } finally {
    await turn.query("ROLLBACK").finally(() => turn.release());
  }

  // Poll instead of calling `boss.work`, which in pg-boss 10 causes an unhandled rejection if the
  // database fails while a job completes.
  async function workOnce() {
    const batch = await boss.fetch(QUEUE, { batchSize: 20 });
    /** @param {import("pg-boss").Job<Mail>} job */
    const work = async ({ id, data }) => {
      try {
        await run(data);
      } catch (error) {
        return boss.fail(QUEUE, id, error instanceof Error ? error : { error });
      }
      return boss.complete(QUEUE, id);
    };
    await Promise.all(batch.map((job) => work(job).catch(console.error)));
    // Real time: the polling interval of an idle worker.
    if (batch.length === 0) await sleep(1000);
  }
  const stopping = new AbortController();
  const worker = (async () => {
    while (!stopping.signal.aborted) await workOnce();
  })();

  return {
    send: (data) => boss.send(QUEUE, data),
    async stop() {
      stopping.abort();
      await worker;
      await boss.stop();
    },
  };
}
