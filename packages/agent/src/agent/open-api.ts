/**
 * Opens the port of the HTTP API.
 *
 * Several Serf agents can share a machine as long as their Serf ports differ. A hearsay agent that
 * replaces one of them therefore moves its HTTP API to a free port if necessary, unless its options
 * specify the port.
 * @module
 */
import type { Logger } from "hearsay";
import type { HostPort } from "../configuration/host-port.ts";
import type { Api } from "../http/api.ts";
import { serveHttp } from "../http/server/server.ts";
import type { HttpServer } from "../http/server/server.ts";

/**
 * @param mayMove whether to fall back to a free port if the port is in use
 * @throws CommandError if the address cannot be bound
 */
export async function openApi(
  api: Pick<Api, "handle">,
  at: HostPort,
  mayMove: boolean,
  logger: Pick<Logger, "warn">,
): Promise<HttpServer> {
  try {
    return await serveHttp(api, at);
  } catch (error) {
    const { code } = ((error as Error).cause ?? {}) as NodeJS.ErrnoException;
    if (!mayMove || code !== "EADDRINUSE") throw error;
    const http = await serveHttp(api, { ...at, port: 0 });
    const remedy = "use --http to choose the port";
    logger.warn(
      { http: http.address },
      `port ${at.port} is in use, so the HTTP API listens on a free port; ${remedy}`,
    );
    return http;
  }
}
