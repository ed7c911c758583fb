/**
 * All commands by their names, in the order of the help. Each is loaded when it is asked for, and all for the help.
 * @module
 */
import { LAB_COMMANDS } from "@hearsay/terminal/lab-commands";
import type { AddCommand } from "./command.ts";

type Load = () => Promise<AddCommand>;

const loadLab: Load = async () => (await import("./lab.ts")).addLabCommands;
const loadHolding: Load = async () => (await import("./single.ts")).addJobsAndLocks;
const loadRequests: Load = async () => (await import("./request.ts")).addRequests;

const COMMANDS: Readonly<Record<string, Load>> = {
  agent: async () => (await import("./agent.ts")).addAgent,
  members: async () => (await import("./members.ts")).addMembers,
  explain: async () => (await import("./explain.ts")).addExplain,
  join: async () => (await import("./join.ts")).addJoin,
  leave: async () => (await import("./leave.ts")).addLeave,
  "force-leave": async () => (await import("./force-leave.ts")).addForceLeave,
  tags: async () => (await import("./tags.ts")).addTags,
  monitor: async () => (await import("./monitor.ts")).addMonitor,
  info: async () => (await import("./info.ts")).addInfo,
  publish: async () => (await import("./publish.ts")).addPublish,
  subscribe: async () => (await import("./subscribe.ts")).addSubscribe,
  event: async () => (await import("./event.ts")).addEvent,
  query: async () => (await import("./query.ts")).addQuery,
  respond: async () => (await import("./respond.ts")).addRespond,
  rtt: async () => (await import("./rtt.ts")).addRtt,
  topics: async () => (await import("./topics.ts")).addTopics,
  overlay: async () => (await import("./overlay.ts")).addOverlay,
  aggregate: async () => (await import("./aggregate.ts")).addAggregate,
  kv: async () => (await import("./kv.ts")).addKv,
  counter: async () => (await import("./counter.ts")).addCounter,
  set: async () => (await import("./set.ts")).addSet,
  state: async () => (await import("./state.ts")).addState,
  single: loadHolding,
  lock: loadHolding,
  jobs: loadHolding,
  locks: loadHolding,
  ring: async () => (await import("./ring.ts")).addRing,
  request: loadRequests,
  handle: loadRequests,
  presence: async () => (await import("./presence.ts")).addPresence,
  keys: async () => (await import("./keys.ts")).addKeys,
  database: async () => (await import("./database.ts")).addDatabase,
  doctor: async () => (await import("./doctor.ts")).addDoctor,
  decode: async () => (await import("./decode.ts")).addDecode,
  keygen: async () => (await import("./keygen.ts")).addKeygen,
  // All of these are in one file.
  ...Object.fromEntries(Object.keys(LAB_COMMANDS).map((name) => [name, loadLab])),
  demo: async () => (await import("./demo.ts")).addDemo,
  completion: async () => (await import("./completion.ts")).addCompletion,
};

/** `hearsay help sim` is `hearsay sim --help`: the lab has the help of its own commands. */
export function withoutHelp(args: readonly string[]): readonly string[] {
  const [first, name = ""] = args;
  return first === "help" && Object.hasOwn(COMMANDS, name) ? [name, "--help"] : args;
}

/** Commands that need to know all others. */
const NEED_ALL_COMMANDS = new Set(["completion"]);

/** Loads the named command, or all commands for the help and for an unknown name. */
export function loadCommands([name = ""]: readonly string[]): Promise<AddCommand[]> {
  if (name === "-V" || name === "--version") return Promise.resolve([]);
  const isAlone = Object.hasOwn(COMMANDS, name) && !NEED_ALL_COMMANDS.has(name);
  const named = isAlone ? COMMANDS[name] : undefined;
  const loads = named === undefined ? Object.values(COMMANDS) : [named];
  return Promise.all([...new Set(loads)].map((load) => load()));
}
