/**
 * The table of all commands, grouped and ordered as in the help. A command is loaded only when it
 * is invoked, but the help loads all commands.
 * @module
 */
import { LAB_COMMANDS } from "@hearsay/terminal/lab-commands";
import type { AddCommand } from "./command.ts";

type Load = () => Promise<AddCommand>;

const loadLab: Load = async () => (await import("./lab.ts")).addLabCommands;
const loadHolding: Load = async () => (await import("./single.ts")).addJobsAndLocks;
const loadRequests: Load = async () => (await import("./request.ts")).addRequests;

/**
 * A heading in the help. It must end in "commands", because the repository's checks find the
 * command lists by that word.
 */
type Heading = `${string} commands`;

/** Commands that share a file must be in the same group. */
const GROUPS: Readonly<Record<Heading, Readonly<Record<string, Load>>>> = {
  "Everyday commands": {
    demo: async () => (await import("./demo.ts")).addDemo,
    agent: async () => (await import("./agent.ts")).addAgent,
    members: async () => (await import("./members.ts")).addMembers,
    doctor: async () => (await import("./doctor.ts")).addDoctor,
    monitor: async () => (await import("./monitor.ts")).addMonitor,
    kv: async () => (await import("./kv.ts")).addKv,
    publish: async () => (await import("./publish.ts")).addPublish,
    subscribe: async () => (await import("./subscribe.ts")).addSubscribe,
  },
  "Membership commands": {
    join: async () => (await import("./join.ts")).addJoin,
    leave: async () => (await import("./leave.ts")).addLeave,
    "force-leave": async () => (await import("./force-leave.ts")).addForceLeave,
    tags: async () => (await import("./tags.ts")).addTags,
  },
  "Data commands": {
    counter: async () => (await import("./counter.ts")).addCounter,
    set: async () => (await import("./set.ts")).addSet,
    state: async () => (await import("./state.ts")).addState,
    aggregate: async () => (await import("./aggregate.ts")).addAggregate,
    presence: async () => (await import("./presence.ts")).addPresence,
  },
  "Messaging commands": {
    topics: async () => (await import("./topics.ts")).addTopics,
    request: loadRequests,
    handle: loadRequests,
  },
  "Job and lock commands": {
    single: loadHolding,
    lock: loadHolding,
    jobs: loadHolding,
    locks: loadHolding,
    ring: async () => (await import("./ring.ts")).addRing,
  },
  "Diagnostic commands": {
    info: async () => (await import("./info.ts")).addInfo,
    explain: async () => (await import("./explain.ts")).addExplain,
    overlay: async () => (await import("./overlay.ts")).addOverlay,
    decode: async () => (await import("./decode.ts")).addDecode,
  },
  "Serf commands": {
    event: async () => (await import("./event.ts")).addEvent,
    query: async () => (await import("./query.ts")).addQuery,
    respond: async () => (await import("./respond.ts")).addRespond,
    rtt: async () => (await import("./rtt.ts")).addRtt,
  },
  "Simulator commands": Object.fromEntries(
    Object.keys(LAB_COMMANDS).map((name) => [name, loadLab]),
  ),
  "Setup commands": {
    keygen: async () => (await import("./keygen.ts")).addKeygen,
    keys: async () => (await import("./keys.ts")).addKeys,
    database: async () => (await import("./database.ts")).addDatabase,
    completion: async () => (await import("./completion.ts")).addCompletion,
  },
};

const COMMANDS = new Map(Object.values(GROUPS).flatMap((group) => Object.entries(group)));

/**
 * Rewrites `hearsay help sim` to `hearsay sim --help`, because the lab package prints the help of
 * its own commands.
 */
export function withoutHelp(args: readonly string[]): readonly string[] {
  const [first, name = ""] = args;
  return first === "help" && COMMANDS.has(name) ? [name, "--help"] : args;
}

/** The commands that need all other commands to be loaded. */
const NEED_ALL_COMMANDS = new Set(["completion"]);

/** Loads the named command, or all commands for the help and for an unknown name. */
export async function loadCommands([name = ""]: readonly string[]): Promise<AddCommand[]> {
  if (name === "-V" || name === "--version") return [];
  const named = NEED_ALL_COMMANDS.has(name) ? undefined : COMMANDS.get(name);
  if (named !== undefined) return [await named()];
  const groups = Object.entries(GROUPS).map(([heading, group]) =>
    loadGroup(heading, Object.values(group)),
  );
  return [...(await Promise.all(groups)), addHelp];
}

async function loadGroup(heading: string, loads: readonly Load[]): Promise<AddCommand> {
  const commands = await Promise.all([...new Set(loads)].map((load) => load()));
  return (program, context) => {
    program.commandsGroup(`${heading}:`);
    for (const add of commands) add(program, context);
  };
}

/** Without this call, commander would list `help` under a heading of its own. */
const addHelp: AddCommand = (program) => {
  program.commandsGroup("Everyday commands:").helpCommand(true);
};
