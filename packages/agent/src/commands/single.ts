/**
 * `hearsay single`, `hearsay lock` and `hearsay jobs`.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { addOptions, clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";
import { callsOf, msFlag, ringOptions, ringQuery } from "./held-options.ts";
import { HIDE_SECRETS_OPTIONS, programEnvironment } from "./hide-secrets.ts";

const KINDS = [
  ["job", "single", "run a program on exactly one of the machines that run this command"],
  ["lock", "lock", "wait for a lock, run a program, and end with its exit status"],
] as const;

export const addJobsAndLocks: AddCommand = (program, context) => {
  for (const [kind, usage, description] of KINDS) {
    const defaultRing = kind === "job" ? "the name of the job" : "hearsay.locks";
    const options = [...ringOptions("majority"), ...HIDE_SECRETS_OPTIONS];
    const declared = addOptions(clientCommand(program, usage, description), options)
      .argument("<name>", `name of the ${kind}`)
      .argument("<program...>", "after --, the program and its arguments")
      .option("--ring <name>", `the ring whose members vote (default: ${defaultRing})`)
      .option("--grace <seconds>", "from SIGTERM to SIGKILL, while the lease lasts (default: 10)");
    if (kind === "lock")
      declared.option(
        "--timeout <seconds>",
        "how long to wait for the lock; 0 takes it only if it is free",
      );
    declared.action(async (name: string, command: string[], flags: Flags) => {
      // As long as Docker waits between the two signals.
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
  clientCommand(program, "jobs", "list the jobs of an agent, and where they run")
    .option("--json", "print JSON")
    .action(async (flags: Flags) => {
      const result = await (await callsOf(context.client(flags))).jobs();
      const { haltText } = await import("../output/held-lines.ts");
      const rows = result.jobs.map(({ name, runner, halt }) => [
        printable(name),
        printable(runner ?? "-"),
        haltText(halt),
      ]);
      await context.showTable(flags, result, ["JOB", "RUNNER", "HALTED"], rows);
    });
};
