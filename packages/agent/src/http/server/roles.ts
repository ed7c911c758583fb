/**
 * What each token of the API may do. Every role includes the roles before it.
 *
 *     anyone    health checks, and the dashboard's files, which contain no data
 *     read      every route that changes nothing, except for listing the encryption keys
 *     app       also writes data, sends messages and holds locks
 *     admin     also manages keys, membership and tags, and sends Serf's events and
 *               queries, which run the operator's scripts
 *
 * @see docs/agent.md#tokens
 * @module
 */
import { ApiError } from "./errors.ts";

const ROLES = ["anyone", "read", "app", "admin"] as const;

export type Role = (typeof ROLES)[number];

/** The roles that have a token. */
export type TokenRole = Exclude<Role, "anyone">;

export const TOKENS: Readonly<Record<TokenRole, { readonly name: string; readonly flag: string }>> =
  {
    read: { name: "read-only token", flag: "--http-read-token" },
    app: { name: "application token", flag: "--http-app-token" },
    admin: { name: "admin token", flag: "--http-token" },
  };

export const LOCKS_RING = "hearsay.locks";

/**
 * The path parameters that name a resource which the library or an adapter may also have opened.
 */
const SHARED_NAMES = ["map", "set", "counter", "topic", "ring", "room"] as const;

/**
 * Whether a name is reserved for the library, as are the ring of `--map-policy` and the map of
 * login sessions.
 */
export function isReservedName(name: string): boolean {
  return name.startsWith("hearsay.") && name !== LOCKS_RING;
}

/** The roles that may use a route, the weakest first. */
export function rolesFrom(needed: TokenRole): readonly TokenRole[] {
  return ROLES.slice(ROLES.indexOf(needed)) as TokenRole[];
}

/** @throws ApiError `ERR_FORBIDDEN` */
export function checkRole(
  role: TokenRole,
  needed: TokenRole,
  route: { readonly method: string; readonly path: string },
  params: Readonly<Record<string, string>>,
): void {
  if (role === "admin") return;
  if (!rolesFrom(needed).includes(role)) {
    throw forbidden(`${route.method} ${route.path}`, needed, role);
  }
  const reserved = SHARED_NAMES.find((kind) => isReservedName(params[kind] ?? ""));
  if (reserved !== undefined) {
    throw forbidden(`a ${reserved} whose name begins with "hearsay."`, "admin", role);
  }
}

/**
 * Requires write permission for a parameter that gives a read-only route a side effect.
 * @throws ApiError `ERR_FORBIDDEN`
 */
export function checkMayWrite(role: Role | undefined, parameter: string): void {
  if (role === "read") throw forbidden(`the parameter ${parameter}`, "app", role);
}

function forbidden(what: string, needed: TokenRole, role: TokenRole): ApiError {
  const { name, flag } = TOKENS[needed];
  const message = `${what} needs the agent's ${name} (${flag}), but the request has its ${TOKENS[role].name}`;
  return new ApiError("ERR_FORBIDDEN", message);
}
