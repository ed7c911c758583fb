/**
 * Addresses of the HTTP API.
 * @module
 */

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** Whether only this machine can reach a socket that is bound to this host. */
export function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || /^127(?:\.\d{1,3}){3}$/u.test(host);
}

/** Formats an address for URLs and messages, with brackets around an IPv6 host. */
export function formatHostPort({ host, port }: HostPort): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
