/**
 * The fields of a report in which nothing is wrong.
 * @module
 */
import type { NodeReport } from "../report.ts";

export const QUIET: Omit<NodeReport, "name" | "address" | "members"> = {
  tcpOnly: false,
  paths: [],
  conflicts: [],
  refusals: [],
  pauses: [],
  snapshots: [],
  brokenLinks: [],
  halts: [],
  seeds: [],
  clockOffMs: 0,
  examinedMs: 10_000,
};
