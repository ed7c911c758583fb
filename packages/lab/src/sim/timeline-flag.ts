/**
 * Parses `--timeline "kind=fault,note text=key-3"` into a filter of a timeline.
 * @module
 */
import { HearsayError } from "hearsay/kernel";
import { VirtualCluster } from "hearsay/sim";
import type { TimelineFilter } from "hearsay/sim";
import { expected, UsageError } from "@hearsay/terminal";

/** The fields that take one value, in which a comma has no meaning. */
const SINGLE: ReadonlySet<string> = new Set(["text", "since", "until"]);

/** Nodes and protocols are known only after a run, so they are not checked here. @throws UsageError */
export function timelineFilterOf(text: string): TimelineFilter {
  if (text === "all") return {};
  const fields = text
    .trim()
    .split(/\s+/u)
    .map((word) => {
      const [, key, value] = /^(\w+)=(.+)$/u.exec(word) ?? [];
      if (key === undefined || value === undefined) {
        throw expected(
          "--timeline",
          '"all", or fields such as "node=n1 type=request,answer"',
          text,
        );
      }
      return [key, SINGLE.has(key) ? value : value.split(",")] as const;
    });
  const filter: TimelineFilter = Object.fromEntries(fields);
  const { node: _node, protocol: _protocol, ...others } = filter;
  try {
    new VirtualCluster({ trace: true }).timeline.filter(others);
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    throw new UsageError(`--timeline: ${error.message}`, { cause: error });
  }
  return filter;
}
