/**
 * The interface of the default route: the network that a machine is on, where it has several.
 *
 * Linux has it in two files. On other systems it is unknown, and addresses are chosen without it.
 * @see proc(5), /proc/net/route, /proc/net/ipv6_route
 * @module
 */
import fs from "node:fs";
import type { Family } from "./socket-address.ts";

const FILES = { 4: "/proc/net/route", 6: "/proc/net/ipv6_route" } as const;

/** Places in a line, from 0. */
const COLUMNS = {
  4: { name: 0, destination: 1, mask: 7, metric: 6, base: 10 },
  6: { name: 9, destination: 0, mask: 1, metric: 5, base: 16 },
} as const;

/**
 * Name of the interface, such as `eth0`; `undefined` without a default route, or if it is unknown.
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
    // Linux has a route to nowhere on the loopback.
    .filter((route) => route.name !== undefined && route.name !== "lo");
  return routes.toSorted((a, b) => a.metric - b.metric)[0]?.name;
}
