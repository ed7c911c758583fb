/**
 * The samples of records in PostgreSQL and Kubernetes, from `checks/promises/samples/arbiters/`. The
 * README in `checks/promises` explains how to write a new sample.
 */
import { execFile } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

const root = fileURLToPath(new URL("../..", import.meta.url));
const folder = join(root, "checks", "promises", "samples", "arbiters");

/** As `SAMPLE=CHECKOUT`: the tests first let this built checkout write a new sample. */
const [newSample, checkout] = process.env["HEARSAY_NEW_RECORDS"]?.split("=") ?? [];
if (newSample !== undefined) mkdirSync(join(folder, newSample), { recursive: true });

export const SAMPLES: readonly string[] = readdirSync(folder);

/** Takes a lock and claims ticks under an arbiter, and registers in the table of nodes. It runs unchanged with every version. */
const PROGRAM = `
import pg from "pg";

const { postgres, kubernetes, name, address, ticks, wallClock } = JSON.parse(process.argv[1]);
if (wallClock !== undefined) Date.now = () => Date.parse(wallClock);
// The library keeps the clock that it finds when it is imported.
const { createNode } = await import("hearsay");
const { kubernetesArbiter, postgresArbiter } = await import("hearsay/arbiters");
const { postgresDiscovery } = await import("hearsay/discovery");
const cluster = "naïve 鍵";
const pool = postgres && new pg.Pool(postgres);
const arbiter = pool
  ? postgresArbiter(pool, { cluster })
  : kubernetesArbiter({ ...kubernetes, cluster, timeoutMs: 120000 });
const query = { name, address, cluster, ttlMs: 3600000, signal: new AbortController().signal };
const addresses = pool ? (await postgresDiscovery(pool).find(query)).sort() : [];
const node = createNode({ name, bind: "127.0.0.1:0" });
node.on("trouble", () => {});
await node.start();
const token = await node.lock("invoice", ({ token }) => token, { policy: { arbiter }, timeoutMs: 240000 });
const ring = node.ring("billing", { policy: { arbiter } });
await ring.ready();
const ran = [];
for (const tick of ticks) if (await ring.once(tick, { ttlMs: 86400000 })) ran.push(tick);
await node.close();
await pool?.end();
console.log(JSON.stringify({ token, addresses, ran }));
`;

type Server = { readonly postgres: object } | { readonly kubernetes: object };

interface Outcome {
  readonly token: number;
  readonly addresses: readonly string[];
  /** The ticks that the program was allowed to run. */
  readonly ran: readonly string[];
}

interface Records {
  /** The last fencing token that the earlier version gave. */
  readonly token: number;
  /** Statements of `pg_dump`, or Leases as JSON. */
  readonly dump: readonly string[];
}

/** The address that the earlier version has registered, and the one that today's registers. */
export const ADDRESSES: readonly string[] = ["127.0.0.1:1", "127.0.0.1:2"];

async function runIn(cwd: string, settings: object): Promise<Outcome> {
  const flags = ["--input-type=module", "--eval", PROGRAM, JSON.stringify(settings)];
  const { stdout } = await promisify(execFile)(process.execPath, flags, { cwd });
  return JSON.parse(stdout) as Outcome;
}

/** Runs today's version with a wall clock in the past, so that only the records can give it a greater token. */
export function runToday(server: Server): Promise<Outcome> {
  const node = { name: "new", address: ADDRESSES[1], ticks: ["old", "new"] };
  return runIn(root, { ...server, ...node, wallClock: "2020-01-01" });
}

/** The ticks that `runToday` must run. */
export function ticksAfter(sample: string): string[] {
  return sample === "without-ticks" ? ["old", "new"] : ["new"];
}

/**
 * The records of a sample.
 * @param source Is called only for a new sample: an empty store, and the way to read all that it holds.
 */
export async function recordsOf(
  sample: string,
  file: string,
  source: () => Promise<{ server: Server; dump: () => Promise<string[]> }>,
): Promise<Records> {
  const path = join(folder, sample, file);
  if (sample === newSample && checkout !== undefined) {
    const { server, dump } = await source();
    const node = { name: "old", address: ADDRESSES[0], ticks: ["old"] };
    const { token } = await runIn(checkout, { ...server, ...node });
    writeFileSync(path, `${JSON.stringify({ token, dump: await dump() }, null, 1)}\n`);
  }
  return JSON.parse(readFileSync(path, "utf8")) as Records;
}
