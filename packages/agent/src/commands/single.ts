/**
 * `hearsay single`, `hearsay lock`, `hearsay jobs` and `hearsay locks`.
 * @module
 */
import type { Flags } from "../configuration/option-sources.ts";
import { addOptions, clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";
import { msFlag, ringOptions, ringQuery } from "./held-options.ts";
import { HIDE_SECRETS_OPTIONS, programEnvironment } from "./hide-secrets.ts";
import { showWork } from "./show-work.ts";

const KINDS = [
  ["job", "single", "run a program on only one of the machines that run this command"],
  ["lock", "lock", "wait for a lock, run a program, and exit with the program's status"],
] as const;

const HELP = {
  job: `
The command exits with the program's status when the program exits, and with 0 after a signal. Signals and child
processes are handled as in hearsay lock.`,
  lock: `
The program gets its fencing token in HEARSAY_FENCING_TOKEN. It keeps standard input and output, but cannot open
/dev/tty. SIGINT, SIGTERM and SIGHUP are forwarded to it, and SIGKILL follows after --grace.

When the program exits, its remaining processes get SIGTERM, and the lock is released after they have exited. These are
the processes in its session and their descendants. A daemon, which has its own session and whose parent has exited,
keeps running; on macOS and BSD, so does a process group whose parent has exited.

Exit statuses are those of a shell: 127 if the program is not found, 126 if it cannot be executed, and 128 + n if signal
n kills it. Except on macOS, the program's parent is a shell that only waits for this status, and that leads the
program's process group. The shell sets PWD and SHLVL, and resets or removes its other special variables, such as IFS,
OLDPWD, OPTIND, PPID, PS1, RANDOM and _. To pass one of them, run the program as: env NAME=VALUE PROGRAM

With the preset local, a pause of 0.3 s in the agent stops the program.`,
};

export const addJobsAndLocks: AddCommand = (program, context) => {
  for (const [kind, usage, description] of KINDS) {
    const defaultRing = kind === "job" ? "the name of the job" : "hearsay.locks";
    const options = [...ringOptions("majority"), ...HIDE_SECRETS_OPTIONS];
    const declared = addOptions(clientCommand(program, usage, description), options)
      .argument("<name>", `name of the ${kind}`)
      .argument("<program...>", "after --, the program and its arguments")
      .option("--ring <name>", `the ring whose members vote (default: ${defaultRing})`)
      .option(
        "--grace <seconds>",
        "time from SIGTERM to SIGKILL, as long as the lease is valid (default: 10)",
      )
      .addHelpText("after", HELP[kind]);
    if (kind === "lock")
      declared.option(
        "--timeout <seconds>",
        "how long to wait for the lock; 0 takes it only if it is free",
      );
    declared.action(async (name: string, command: string[], flags: Flags) => {
      // The default matches the time that Docker waits between SIGTERM and SIGKILL.
      const graceMs = msFlag(flags, "grace") ?? 10_000;
      const timeoutMs = flags["timeout"] === "0" ? 0 : msFlag(flags, "timeout");
      const query = { ...ringQuery(flags), ring: flags["ring"], timeoutMs };
      const { terminal } = context;
      const env = await programEnvironment(flags, terminal.env);
      const agent = await context.client(flags);
      const { runHolding } = await import("../client/holding.ts");
      const holding = { kind, name, query, command, graceMs, env };
      context.end(await runHolding(agent, holding, terminal));
    });
  }
  clientCommand(program, "jobs", "list the cluster's jobs, their runners and their last errors")
    .option("--json", "print JSON")
    .action((flags: Flags) => showWork("jobs", flags, context));
  clientCommand(program, "locks", "list the cluster's locks, who holds them and who waits")
    .option("--json", "print JSON")
    .action((flags: Flags) => showWork("locks", flags, context));
};
