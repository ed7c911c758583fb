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
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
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
].find((folder) => ["initdb", "postgres"].every((name) => existsSync(join(folder, name))));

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
  static async create(settings = {}) {
    const directory = mkdtempSync(join(tmpdir(), "hearsay-postgres-"));
    const as = { cwd: directory, ...unprivileged() };
    try {
      if (as.uid !== undefined) chownSync(directory, as.uid, as.gid);
      const flags = ["--auth=trust", "--username=postgres", "--no-sync", "--no-locale", "-EUTF8"];
      await promisify(execFile)(join(programs ?? "", "initdb"), [...flags, directory], as);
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
    this.process = new ServerProcess(line, () => this.#answers(), as);
  }

  /**
   * A pool that `remove` ends.
   * @param {import("pg").PoolConfig} [options]
   */
  pool(options = {}) {
    const pool = new Pool({ ...this.connection, ...options });
    // Idle connections report the death of the server here.
    pool.on("error", () => {});
    this.#pools.push(pool);
    return pool;
  }

  async remove() {
    // An immediate shutdown: unlike a kill, it frees the shared memory.
    await this.process.stop("SIGQUIT");
    await Promise.allSettled(this.#pools.map((pool) => pool.end()));
    rmSync(this.directory, { recursive: true, force: true });
  }

  async #answers() {
    const client = new Client(this.connection);
    client.on("error", () => {});
    await client.connect();
    await client.end();
    return true;
  }
}

/** PostgreSQL refuses to run as root. */
function unprivileged() {
  if (process.getuid?.() !== 0) return {};
  const id = (/** @type {string} */ flag) => Number(execFileSync("id", [flag, "nobody"]));
  return { uid: id("-u"), gid: id("-g") };
}
