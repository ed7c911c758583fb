/**
 * The data that `serf info` prints. The sections and field names are Serf's, because scripts read
 * them.
 * @module
 */
import { arch, availableParallelism, platform } from "node:os";
import type { HearsayNode } from "hearsay";

/** Go's names for the CPU architectures that Node.js names differently. */
const PROCESSORS: Readonly<Record<string, string>> = { x64: "amd64", ia32: "386" };

/** @param scripts the scripts of the event handlers, keyed by the events that they handle */
export function agentInfo(node: HearsayNode, scripts: ReadonlyMap<string, string>): object {
  const { queues } = node.stats();
  const { members, events, queries } = node.serf.clocks;
  const all = node.members({ gone: true });
  const inState = (state: string): string => `${all.filter((one) => one.state === state).length}`;
  const queued = `${queues["serf"]?.messages ?? 0}`;
  return {
    agent: { name: node.name },
    runtime: {
      os: platform(),
      arch: PROCESSORS[arch()] ?? arch(),
      version: `node ${process.version}`,
      cpu_count: `${availableParallelism()}`,
    },
    serf: {
      members: `${all.length}`,
      failed: inState("dead"),
      left: inState("left"),
      member_time: `${members}`,
      event_time: `${events}`,
      query_time: `${queries}`,
      // A single queue holds all three kinds of messages.
      intent_queue: queued,
      event_queue: queued,
      query_queue: queued,
      encrypted: `${node.keys.list().length > 0}`,
      health_score: `${node.explain(node.name)?.localHealth ?? 0}`,
    },
    tags: Object.fromEntries(node.local.tags),
    event_handlers: Object.fromEntries(scripts),
  };
}
