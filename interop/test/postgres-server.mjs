/**
 * A PostgreSQL of the test's own: in a temporary directory, on a port of loopback, without passwords.
 *
 *     const postgres = await PostgresServer.create();
 *     try {
 *       await postgres.pool().query("SELECT 1");
 *       await postgres.process.kill();
 *       await postgres.process.start();
 *     } finally {
 *       await postgres.remove();
 *     }
 * @module
 */
import { execFile, execFileSync } from "node:child_process";
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { Client, Pool } from "pg";
import { freePort } from "../../scripts/free-port.mjs";
import { lacks } from "../../scripts/gate.mjs";
import { ServerProcess } from "./server-process.mjs";

/** Debian keeps the server's programs off the PATH, in a folder for each version. */
const DEBIAN = "/usr/lib/postgresql";

const programs = [
  ...(process.env["PATH"] ?? "").split(delimiter),
  ...(existsSync(DEBIAN) ? readdirSync(DEBIAN).map((version) => join(DEBIAN, version, "bin")) : []),
].find((folder) =>
  ["initdb", "postgres", "pg_basebackup"].every((name) => existsSync(join(folder, name))),
);

/** Like `lacksProgram`. */
export function lacksPostgres() {
  if (process.platform !== "linux") return lacks("the tests with PostgreSQL need Linux's /proc");
  return lacks(programs ? undefined : "postgres is not installed (Debian: postgresql)");
}

export class PostgresServer {
  /** @type {ServerProcess} To kill, start, pause and resume it. */
  process;
  /** Options of `pg` for the superuser. */
  connection;
  /** The data directory. */
  directory;
  /** @type {Pool[]} */
  #pools = [];

  /**
   * Creates a database, and starts its server.
   * @param {Record<string, string>} [settings] Tests kill processes and not the machine, so `fsync` is off unless it is given here.
   */
  static create(settings = {}) {
    const flags = ["--auth=trust", "--username=postgres", "--no-sync", "--no-locale", "-EUTF8"];
    return PostgresServer.#start(settings, (directory) => run("initdb", [...flags, directory]));
  }

  /**
   * @param {Record<string, string>} settings
   * @param {(directory: string) => Promise<unknown>} fill
   */
  static async #start(settings, fill) {
    const directory = mkdtempSync(join(tmpdir(), "hearsay-postgres-"));
    const as = { cwd: directory, ...unprivileged() };
    try {
      if (as.uid !== undefined) chownSync(directory, as.uid, as.gid);
      await fill(directory);
      const server = new PostgresServer(directory, await freePort(), settings, as);
      await server.process.start();
      return server;
    } catch (error) {
      rmSync(directory, { recursive: true, force: true });
      throw error;
    }
  }

  /**
   * @param {string} directory
   * @param {number} port
   * @param {Record<string, string>} settings
   * @param {import("node:child_process").SpawnOptions} as
   */
  constructor(directory, port, settings, as) {
    this.directory = directory;
    this.connection = { host: "127.0.0.1", port, user: "postgres", database: "postgres" };
    const all = {
      port,
      listen_addresses: "127.0.0.1",
      unix_socket_directories: "",
      // Files in the data directory: a killed server leaves nothing in /dev/shm.
      dynamic_shared_memory_type: "mmap",
      shared_buffers: "16MB",
      fsync: "off",
      ...settings,
    };
    const flags = Object.entries(all).map(([name, value]) => `--${name}=${value}`);
    const line = [join(programs ?? "", "postgres"), "-D", directory, ...flags];
    this.process = new ServerProcess(line, () => this.query("SELECT").then(() => true), as);
  }

  /**
   * A pool that `remove` ends.
   * @param {import("pg").PoolConfig} [options]
   */
  pool(options = {}) {
    const pool = new Pool({ ...this.connection, ...options });
    // Idle connections report the death of the server here.
    pool.on("error", () => {});
    // The pool does not listen for errors of a client that a test has checked out.
    pool.on("connect", (client) => client.on("error", () => {}));
    this.#pools.push(pool);
    return pool;
  }

  /** Starts an independent server from a base backup of this one. The caller removes it. */
  copy() {
    return PostgresServer.#start({}, (directory) => this.#backUp(directory));
  }

  /**
   * Starts a standby, and resolves once this server's commits wait for it. The caller removes it.
   * @param {Record<string, string>} [given] settings of the standby
   */
  async synchronousStandby(given = {}) {
    const { host, port, user } = this.connection;
    const settings = { ...given, primary_conninfo: `host=${host} port=${port} user=${user}` };
    const standby = await PostgresServer.#start(settings, async (directory) => {
      await this.#backUp(directory);
      writeFileSync(join(directory, "standby.signal"), "");
    });
    await this.query("ALTER SYSTEM SET synchronous_standby_names = '*'");
    await this.query("SELECT pg_reload_conf()");
    const isSynchronous = "SELECT FROM pg_stat_replication WHERE sync_state = 'sync'";
    // Real time: the interval of a poll without a deadline.
    while ((await this.query(isSynchronous)).length === 0) await sleep(50);
    return standby;
  }

  /** Makes this standby a primary, and waits for that. Kill the old primary first. */
  async promote() {
    await this.query("SELECT pg_promote(true, 240)");
  }

  /**
   * Runs a statement as the superuser, on a connection of its own.
   * @param {string} text
   * @returns {Promise<Record<string, unknown>[]>}
   */
  async query(text) {
    const client = new Client(this.connection);
    client.on("error", () => {});
    await client.connect();
    try {
      return (await client.query(text)).rows;
    } finally {
      await client.end();
    }
  }

  async remove() {
    // An immediate shutdown: unlike a kill, it frees the shared memory.
    await this.process.stop("SIGQUIT");
    await Promise.allSettled(this.#pools.map((pool) => pool.end()));
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** @param {string} directory */
  #backUp(directory) {
    const { host, port, user } = this.connection;
    const flags = ["--checkpoint=fast", "--no-sync", "--no-manifest", "-D", directory];
    return run("pg_basebackup", [`-h${host}`, `-p${port}`, `-U${user}`, ...flags]);
  }
}

/** @type {(program: string, flags: string[]) => Promise<unknown>} */
function run(program, flags) {
  const as = { cwd: tmpdir(), ...unprivileged() };
  return promisify(execFile)(join(programs ?? "", program), flags, as);
}

/** PostgreSQL and PgBouncer refuse to run as root. */
export function unprivileged() {
  if (process.getuid?.() !== 0) return {};
  const id = (/** @type {string} */ flag) => Number(execFileSync("id", [flag, "nobody"]));
  return { uid: id("-u"), gid: id("-g") };
}
