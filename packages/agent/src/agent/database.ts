/**
 * The agent's connections to PostgreSQL. Only an agent with `--database` loads the driver.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import { HearsayError } from "hearsay";
import type { Database, HearsayNode, Logger } from "hearsay";
import { DATABASE_URL_RULE } from "../secrets/database-url.ts";
import type { AgentSettings } from "../configuration/agent-settings.ts";
import type { Credentials } from "./credentials.ts";

export interface AgentDatabase {
  readonly database: Database;
  /** Closes the connections. It does not wait, because the database may be unreachable. */
  close(): void;
}

/** Without timeouts, connections to a primary that has vanished would fill the pool. */
const CONNECT_TIMEOUT_MS = 5000;
const QUERY_TIMEOUT_MS = 15_000;

/**
 * Opens no connection before the node's first call.
 * @throws UsageError
 */
export async function openDatabase(
  { databaseUrl: url }: Credentials,
  { databaseSchema: schema }: AgentSettings,
  logger: Pick<Logger, "debug">,
): Promise<AgentDatabase | undefined> {
  if (url === undefined) return undefined;
  const [{ Client, Pool }, { postgres }] = await Promise.all([
    import("pg"),
    import("hearsay/postgres"),
  ]);
  const options = {
    connectionString: url,
    fallback_application_name: "hearsay agent",
    connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
    query_timeout: QUERY_TIMEOUT_MS,
    keepAlive: true,
  };
  try {
    // A client parses the URL and reads its certificate files immediately, whereas a pool does so
    // only later.
    void new Client(options);
  } catch (error) {
    const { path, code } = error as NodeJS.ErrnoException;
    const problem = path ? `cannot read ${path}: ${code}` : `expected ${DATABASE_URL_RULE}`;
    throw new UsageError(`--database: ${problem}`);
  }
  const pool = new Pool(options);
  // Log only the message, because the error references the client, which holds the password.
  pool.on("error", ({ message }) => {
    logger.debug({ reason: message }, "an idle connection to the database was closed");
  });
  return { database: postgres(pool, { schema }), close: () => void pool.end() };
}

/**
 * Opens the maps of `--durable-map` before the API starts, because a request would open them as
 * in-memory maps.
 * @throws UsageError
 */
export function openDurableMaps(node: HearsayNode, { durableMap }: AgentSettings): void {
  try {
    for (const name of durableMap) node.map(name, { durable: true });
  } catch (error) {
    throw error instanceof HearsayError ? new UsageError(`--durable-map: ${error.message}`) : error;
  }
}
