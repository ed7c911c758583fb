/**
 * Access to the API.
 *
 *     on loopback, no token     programs of this machine; pages in its browsers are kept out
 *     with a token              clients that send it: Authorization: Bearer …
 *
 * A browser runs pages of other sites on this machine, and each can send requests to a loopback
 * address, by an image or a form. The browser reports that in `Sec-Fetch-Site`, and mostly in
 * `Origin`. A page whose host name is made to resolve to 127.0.0.1 after it was loaded (DNS
 * rebinding) looks like the agent's own, except for the name in `Host`. Neither kind has the token,
 * so with one these headers do not matter.
 * @module
 */
import { createHash, timingSafeEqual } from "node:crypto";
import { isIP } from "node:net";
import { DEFAULT_HTTP_RATE } from "../configuration/agent-options.ts";
import { isLoopback } from "../configuration/host-port.ts";
import { ApiError } from "./errors.ts";
import type { ApiRequest } from "./exchange.ts";
import { RateLimiter } from "./rate-limiter.ts";
import type { Route } from "./route.ts";

export interface Access {
  /**
   * The token that a request must have; without one, every process that reaches the API may use it.
   */
  readonly token?: string | undefined;
  /** Names under which the API may be called, beside those of loopback. */
  readonly hosts?: readonly string[];
  /**
   * Whether other machines can reach it: then any IP address is an accepted host name, because no
   * page can have one as its name.
   */
  readonly isPublic?: boolean;
  /** Whether `/metrics` is answered without the token. @default false */
  readonly openMetrics?: boolean;
  /** Whether a program's own server and authentication stand in front, so that only the rate is checked. @default false */
  readonly isGuarded?: boolean;
  /** @default 20000 */
  readonly requestsPerSecond?: number;
}

export class Guard {
  readonly #token: Buffer | undefined;
  readonly #hosts: ReadonlySet<string>;
  readonly #isPublic: boolean;
  readonly #openMetrics: boolean;
  readonly #isGuarded: boolean;
  readonly #rate: RateLimiter;

  constructor(access: Access = {}) {
    const { token, hosts = [], isPublic = false, openMetrics = false, requestsPerSecond } = access;
    this.#token = token === undefined ? undefined : digest(token);
    this.#hosts = new Set(hosts.map((host) => host.toLowerCase()));
    this.#isPublic = isPublic;
    this.#isGuarded = access.isGuarded === true;
    this.#openMetrics = openMetrics;
    this.#rate = new RateLimiter(requestsPerSecond ?? DEFAULT_HTTP_RATE);
  }

  /**
   * @param route a request without a route is checked too
   * @throws ApiError `ERR_HOST`, `ERR_TOO_MANY_REQUESTS`, `ERR_TOKEN`, `ERR_ORIGIN`
   */
  check(request: ApiRequest, route: Pick<Route, "isOpen" | "path"> | undefined): void {
    if (this.#token === undefined && !this.#isGuarded) this.#checkHost(request);
    if (route?.isOpen === true) return;
    if (!this.#rate.take(performance.now())) {
      const message = `more than ${this.#rate.perSecond} requests a second; try again in a second`;
      throw new ApiError("ERR_TOO_MANY_REQUESTS", message);
    }
    if (this.#isGuarded || (this.#openMetrics && route?.path === "/metrics")) return;
    if (this.#token === undefined) checkSite(request, `http://${hostOf(request)}`);
    else checkToken(request, this.#token);
  }

  #checkHost(request: ApiRequest): void {
    // Health checks in HTTP/1.0 may name no host; browsers always do.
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

function checkToken(request: ApiRequest, expected: Buffer): void {
  const [, token = ""] = /^bearer +(\S+)$/iu.exec(request.header("authorization") ?? "") ?? [];
  // Digests have equal lengths, and their comparison does not leak where two tokens differ.
  if (timingSafeEqual(digest(token), expected)) return;
  throw new ApiError("ERR_TOKEN", "Authorization: expected Bearer and the token of this agent");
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
    const message = `Sec-Fetch-Site: expected no page of another site, got ${JSON.stringify(site)}`;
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
