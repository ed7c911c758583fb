/**
 * The port of the HTTP API.
 *
 * Agents of Serf can share a machine as soon as their own ports differ. An agent of ours in the place of one takes another port for the
 * API then, unless its options name one.
 * @module
 */
import type { Logger } from "hearsay";
import type { HostPort } from "../configuration/host-port.ts";
import type { Api } from "../http/api.ts";
import { serveHttp } from "../http/server/server.ts";
import type { HttpServer } from "../http/server/server.ts";

/**
 * @param mayMove whether a free port will do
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
