/**
 * `@hearsay/agent/handler` serves readiness, metrics and the dashboard for an application's own
 * node. The application mounts the handler in its HTTP server.
 * @see docs/production.md#readiness
 * @module
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { HearsayNode } from "hearsay";
import { fromFetch, toResponse } from "../http/server/exchange.ts";
import type { Answer, ApiRequest } from "../http/server/exchange.ts";
import { respond } from "../http/server/server.ts";
import type { ObservedGossip } from "./observed-gossip.ts";
import { checkArgument, checkNode, isGossip } from "./arguments.ts";
import { gossipApi } from "./gossip-api.ts";
import { readOnlyApi } from "./read-only-api.ts";

export { observeMetrics, registerMetrics } from "./metric-bridges.ts";

/** Options of `createHandler`. */
export interface HandlerOptions {
  /**
   * The path at which the handler is mounted, such as `/hearsay`. With Express, you can omit it.
   * @default ""
   */
  readonly base?: string;
  /**
   * Whether the dashboard shows the values of maps, and the payloads of `send` and `broadcast`.
   * @default false
   */
  readonly showValues?: boolean;
}

/** A listener for `node:http`, Express and Fastify. */
export interface Handler {
  /**
   * Handles a request of `node:http`.
   * @param request an `IncomingMessage`
   * @param response the `ServerResponse` for that request
   */
  (request: object, response: object): void;
  /** The handler in the style of the Fetch API, for Hono, Next.js, Bun and Deno. */
  fetch(request: Request): Promise<Response>;
}

/**
 * Creates a handler that serves `/ready`, `/health`, `/metrics`, and the dashboard at `/`. The
 * handler is read-only and has no authentication, so put your own authentication in front of it.
 * Create the handler before the node starts, so that the dashboard has the whole history. A node of
 * `createGossip` has no dashboard.
 * @throws HearsayError `ERR_OPTION`
 */
export function createHandler(
  node: HearsayNode | ObservedGossip,
  options: HandlerOptions = {},
): Handler {
  checkNode(node);
  const known = "an object with only `base` and `showValues`";
  checkArgument(typeof options === "object" && options !== null, "options", known, options);
  const { base = "", showValues = false, ...others } = options;
  const [other] = Object.keys(others);
  checkArgument(other === undefined, "options", known, other);
  checkArgument(typeof showValues === "boolean", "showValues", "true or false", showValues);
  const isPath = typeof base === "string" && /^(?:\/[^?#]*)?$/u.test(base);
  checkArgument(isPath, "base", 'a path such as "/hearsay"', base);
  const serve = isGossip(node) ? gossipApi(node, showValues) : readOnlyApi(node, showValues);
  const prefix = base.replace(/\/$/u, "");
  const handle = (request: ApiRequest, wholeUrl = request.url): Promise<Answer> | Answer => {
    const url = request.url.replace(/^https?:\/\/[^/]*/u, "");
    const isBelow = url.startsWith(prefix) && /^(?:[/?]|$)/u.test(url.slice(prefix.length));
    const inner = isBelow ? url.slice(prefix.length) : url;
    const [, folder] = /\/([^/]+)$/u.exec(wholeUrl.replace(/^https?:\/\/[^/]*|\?.*$/gu, "")) ?? [];
    // The page uses relative URLs, so its own URL must end with a slash.
    if (/^\/?(?:\?|$)/u.test(inner) && folder !== undefined) {
      return { status: 308, headers: { location: `./${folder}/` }, body: "" };
    }
    return serve({ ...request, url: inner });
  };
  const listener = (request: object, response: object): void => {
    const { originalUrl } = request as { originalUrl?: string };
    const api = { handle: (one: ApiRequest) => handle(one, originalUrl) };
    void respond(api, request as IncomingMessage, response as ServerResponse);
  };
  const fetch = async (request: Request): Promise<Response> =>
    toResponse(await handle(fromFetch(request)));
  return Object.assign(listener, { fetch });
}
