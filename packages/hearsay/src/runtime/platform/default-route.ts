/**
 * Finds the interface of the default route, which identifies the main network of a machine that has
 * several.
 *
 * Linux lists its routes in two files. On other systems the interface is unknown, and addresses are
 * chosen without it.
 * @see proc(5), /proc/net/route, /proc/net/ipv6_route
 * @module
 */
import fs from "node:fs";
import type { Family } from "./socket-address.ts";

const FILES = { 4: "/proc/net/route", 6: "/proc/net/ipv6_route" } as const;

/** The zero-based column of each field in a line, and the number base of the metric. */
const COLUMNS = {
  4: { name: 0, destination: 1, mask: 7, metric: 6, base: 10 },
  6: { name: 9, destination: 0, mask: 1, metric: 5, base: 16 },
} as const;

/**
 * Returns the name of the interface, such as `eth0`, or `undefined` if there is no default route or
 * it is unknown.
 */
export function defaultInterface(
  family: Family,
  read: (path: string) => string = (path) => fs.readFileSync(path, "latin1"),
): string | undefined {
  let table: string;
  try {
    table = read(FILES[family]);
  } catch {
    return undefined;
  }
  const { name, destination, mask, metric, base } = COLUMNS[family];
  const routes = table
    .split("\n")
    .map((line) => line.trim().split(/\s+/u))
    .filter((cells) => /^0+$/u.test(cells[destination] ?? "") && /^0+$/u.test(cells[mask] ?? ""))
    .map((cells) => ({ name: cells[name], metric: Number.parseInt(cells[metric] ?? "", base) }))
    // Linux lists an unreachable default route on the loopback interface.
    .filter((route) => route.name !== undefined && route.name !== "lo");
  return routes.toSorted((a, b) => a.metric - b.metric)[0]?.name;
}
