/**
 * A node's report on itself and its paths to the others, as the HTTP API answers it.
 * @module
 */
import type { NodeReport } from "hearsay";
import type { ReportJson } from "../http/examination-routes.ts";
import { boolean, list, number, object, oneOf, optional, record, text } from "./type-guards.ts";

const state = oneOf("alive", "suspect", "dead", "left");
const pings = object({ sent: number, answered: number });

export const isReport = object<ReportJson>({
  name: text,
  address: text,
  tcpOnly: boolean,
  members: list(
    object({
      name: text,
      address: text,
      state,
      agoMs: optional(number),
      tags: optional(record(text)),
      port: optional(oneOf("open", "refused", "silent")),
      isInOtherCluster: optional(boolean),
    }),
  ),
  paths: list(
    object({
      name: text,
      address: text,
      packets: pings,
      largePackets: pings,
      rttMs: optional(number),
      stream: oneOf(
        "answered",
        "taken",
        "closed",
        "malformed",
        "undecryptable",
        "refused",
        "reset",
        "silent",
      ),
      heard: boolean,
      fittingBytes: optional(number),
    }),
  ),
  conflicts: list(object({ name: text, address: text, claimed: text, agoMs: number })),
  refusals: list(
    object({
      reason: text,
      from: text,
      ports: optional(list(number)),
      count: number,
      agoMs: number,
    }),
  ),
  pauses: list(object({ ms: number, agoMs: number })),
  // Agents of 0.1 send none of these, and those of 0.2 only `snapshots`.
  seeds: optional(list(object({ address: text, reason: text, detail: optional(text) }))),
  clockOffMs: optional(number),
  examinedMs: optional(number),
  snapshots: optional(list(object({ map: text, act: oneOf("read", "write"), reason: text }))),
  brokenLinks: optional(list(object({ member: text, relay: text }))),
  halts: optional(
    list(
      object({
        member: text,
        kind: oneOf("ring", "job"),
        name: text,
        why: text,
        words: text,
        cure: text,
        missing: list(text),
        forMs: number,
      }),
    ),
  ),
});

/** Converts it to the library's type. */
export function reportFrom({ paths, ...json }: ReportJson): NodeReport {
  const report = { ...json, paths: paths.map((path) => ({ rttMs: undefined, ...path })) };
  // Addresses are texts that the agent has made of addresses.
  return report as unknown as NodeReport;
}
