/**
 * Access control for the API.
 *
 *     on loopback, no token     programs on this machine, but not other sites' pages in a browser
 *     with a token              clients that send it (Authorization: Bearer …), within its role
 *
 * A browser on this machine runs pages of other sites, and each page can send requests to a
 * loopback address with an image or a form. The browser marks such requests in `Sec-Fetch-Site`,
 * and usually in `Origin`. A page whose host name is made to resolve to 127.0.0.1 after it was
 * loaded (DNS rebinding) looks like the agent's own page, except for the name in `Host`. Neither
 * kind of page knows the token, so these headers are not checked if the API has a token.
 * @module
 */
import { createHash, timingSafeEqual } from "node:crypto";
import { isIP } from "node:net";
import { DEFAULT_HTTP_RATE } from "../../configuration/agent-options.ts";
import { isLoopback } from "../../configuration/host-port.ts";
import { ApiError } from "./errors.ts";
import type { ApiRequest } from "./exchange.ts";
import { RateLimiter } from "./rate-limiter.ts";
import { checkRole } from "./roles.ts";
import type { Role, TokenRole } from "./roles.ts";
import type { Match } from "./router.ts";

export interface Access {
  /** The admin token. Without any token, every process that reaches the API may use all of it. */
  readonly token?: string | undefined;
  readonly appToken?: string | undefined;
  readonly readToken?: string | undefined;
  /** The host names that clients may use for the API, in addition to the loopback names. */
  readonly hosts?: readonly string[];
  /**
   * Whether other machines can reach the API. If so, any IP address is accepted in `Host`, because
   * DNS rebinding needs a host name.
   */
  readonly isPublic?: boolean;
  /** Whether `/metrics` is answered without the token. @default false */
  readonly openMetrics?: boolean;
  /**
   * Whether the API is behind an application's own server and authentication, in which case only
   * the rate limit is checked.
   * @default false
   */
  readonly isGuarded?: boolean;
  /** @default 20000 */
  readonly requestsPerSecond?: number;
}

interface Token {
  readonly role: TokenRole;
  readonly digest: Buffer;
}

export class Guard {
  readonly #tokens: readonly Token[];
  readonly #hosts: ReadonlySet<string>;
  readonly #isPublic: boolean;
  readonly #openMetrics: boolean;
  readonly #isGuarded: boolean;
  readonly #rate: RateLimiter;

  constructor(access: Access = {}) {
    const { hosts = [], isPublic = false, openMetrics = false, requestsPerSecond } = access;
    const tokens = [
      ["read", access.readToken],
      ["app", access.appToken],
      ["admin", access.token],
    ] as const;
    this.#tokens = tokens.flatMap(([role, token]) =>
      token === undefined ? [] : [{ role, digest: digest(token) }],
    );
    this.#hosts = new Set(hosts.map((host) => host.toLowerCase()));
    this.#isPublic = isPublic;
    this.#isGuarded = access.isGuarded === true;
    this.#openMetrics = openMetrics;
    this.#rate = new RateLimiter(requestsPerSecond ?? DEFAULT_HTTP_RATE);
  }

  /**
   * @param match the matching route; a request that matches no route is checked too
   * @returns the role of the client
   * @throws ApiError `ERR_HOST`, `ERR_TOO_MANY_REQUESTS`, `ERR_TOKEN`, `ERR_FORBIDDEN`,
   * `ERR_ORIGIN`
   */
  check(request: ApiRequest, match: Match | undefined): Role {
    if (this.#tokens.length === 0 && !this.#isGuarded) this.#checkHost(request);
    const needed = match?.route.role ?? "read";
    if (needed === "anyone") return "anyone";
    if (!this.#rate.take(performance.now())) {
      const message = `more than ${this.#rate.perSecond} requests per second; retry in one second`;
      throw new ApiError("ERR_TOO_MANY_REQUESTS", message);
    }
    if (this.#isGuarded) return "admin";
    if (this.#openMetrics && match?.route.path === "/metrics") return "anyone";
    if (this.#tokens.length === 0) {
      checkSite(request, `http://${hostOf(request)}`);
      return "admin";
    }
    const role = roleOf(request, this.#tokens);
    if (match !== undefined) checkRole(role, needed, match.route, match.params);
    return role;
  }

  #checkHost(request: ApiRequest): void {
    // A missing host is accepted, because HTTP/1.0 health checks may omit it and browsers never do.
    for (const host of [namedHost(request), request.header("host")]) {
      if (host === undefined || this.#isOurs(host)) continue;
      const names = this.#isPublic
        ? "an IP address, or a name given by --http-host"
        : "localhost, 127.0.0.1 or [::1]";
      throw new ApiError("ERR_HOST", `Host: expected ${names}, got ${JSON.stringify(host)}`);
    }
  }

  #isOurs(host: string): boolean {
    const parts = /^\[([^\]]+)\](?::\d*)?$/u.exec(host) ?? /^([^:]+)(?::\d*)?$/u.exec(host);
    const name = parts?.[1]?.toLowerCase();
    if (name === undefined) return false;
    if (isLoopback(name) || this.#hosts.has(name)) return true;
    return this.#isPublic && isIP(name) !== 0;
  }
}

function roleOf(request: ApiRequest, tokens: readonly Token[]): TokenRole {
  const [, token = ""] = /^bearer +(\S+)$/iu.exec(request.header("authorization") ?? "") ?? [];
  const given = digest(token);
  // Digests have equal lengths, and their comparison does not leak where two tokens differ.
  const known = tokens.find((one) => timingSafeEqual(given, one.digest));
  if (known !== undefined) return known.role;
  throw new ApiError("ERR_TOKEN", "Authorization: expected Bearer and a token of this agent");
}

/** The host of a request whose target is a whole URL. */
function namedHost({ url }: ApiRequest): string | undefined {
  return /^[a-z]+:\/\/([^/?#]*)/iu.exec(url)?.[1];
}

function hostOf(request: ApiRequest): string {
  return request.header("host") ?? namedHost(request) ?? "";
}

function checkSite(request: ApiRequest, own: string): void {
  const site = request.header("sec-fetch-site") ?? "none";
  if (site !== "none" && site !== "same-origin") {
    const message = `Sec-Fetch-Site: cross-site requests are refused, got ${JSON.stringify(site)}`;
    throw new ApiError("ERR_ORIGIN", message);
  }
  const origin = request.header("origin");
  if (origin === undefined || origin === own) return;
  const message = `Origin: expected none or ${own}, got ${JSON.stringify(origin)}`;
  throw new ApiError("ERR_ORIGIN", message);
}

function digest(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
