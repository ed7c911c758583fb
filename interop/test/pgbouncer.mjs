/**
 * A PgBouncer in transaction mode, in front of a `PostgresServer`.
 *
 *     const standby = await primary.synchronousStandby();
 *     const bouncer = await PgBouncer.create(primary); // bouncer.url, bouncer.connection
 *     await primary.process.kill();
 *     await standby.promote();
 *     await bouncer.pointAt(standby);
 *     await bouncer.remove();
 * @module
 */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Client } from "pg";
import { freePort } from "../../scripts/free-port.mjs";
import { lacksProgram } from "../../scripts/gate.mjs";
import { lacksPostgres, unprivileged } from "./postgres-server.mjs";
import { ServerProcess } from "./server-process.mjs";

/** @typedef {{ connection: { host: string, port: number } }} Server */

/** Like `lacksProgram`. */
export function lacksPgBouncer() {
  return lacksPostgres() || lacksProgram("pgbouncer");
}

export class PgBouncer {
  /** @type {ServerProcess} To kill, start, pause and resume it. */
  process;
  /** Options of `pg` for the superuser. Every database of the server is reachable. */
  connection;
  /** The same as a connection string. */
  url;
  #directory = mkdtempSync(join(tmpdir(), "hearsay-pgbouncer-"));
  #file = join(this.#directory, "pgbouncer.ini");

  /** @param {Server} server */
  static async create(server) {
    const bouncer = new PgBouncer(await freePort());
    try {
      bouncer.#configure(server);
      await bouncer.process.start();
      return bouncer;
    } catch (error) {
      await bouncer.remove();
      throw error;
    }
  }

  /** @param {number} port */
  constructor(port) {
    this.connection = { host: "127.0.0.1", port, user: "postgres", database: "postgres" };
    this.url = `postgres://postgres@127.0.0.1:${port}/postgres`;
    chmodSync(this.#directory, 0o755);
    const isReady = () => this.#command("SHOW VERSION").then(() => true);
    this.process = new ServerProcess(["pgbouncer", this.#file], isReady, unprivileged());
  }

  /**
   * Sends later transactions to another server, as a failover manager does. Clients stay connected.
   * @param {Server} server
   */
  async pointAt(server) {
    this.#configure(server);
    await this.#command("RELOAD");
  }

  async remove() {
    await this.process.kill();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  /** @param {Server} server */
  #configure({ connection: { host, port } }) {
    const users = join(this.#directory, "users.txt");
    writeFileSync(users, '"postgres" ""\n', { mode: 0o644 });
    const lines = [
      "[databases]",
      `* = host=${host} port=${port}`,
      "[pgbouncer]",
      `listen_addr = ${this.connection.host}`,
      `listen_port = ${this.connection.port}`,
      "unix_socket_dir =",
      "auth_type = trust",
      `auth_file = ${users}`,
      "admin_users = postgres",
      "pool_mode = transaction",
      "max_client_conn = 500",
      // Consecutive statements of a client get different connections, which exposes session state.
      "server_round_robin = 1",
      // The default of 15 s would dominate a failover.
      "server_login_retry = 1",
    ];
    writeFileSync(this.#file, `${lines.join("\n")}\n`, { mode: 0o644 });
  }

  /** @param {string} text */
  async #command(text) {
    const client = new Client({ ...this.connection, database: "pgbouncer" });
    client.on("error", () => {});
    await client.connect();
    await client.query(text).finally(() => client.end());
  }
}
