/**
 * `hearsay doctor`.
 * @module
 */
import type { Flags } from "../configuration/option-sources.ts";
import { DOCTOR_OPTIONS } from "../configuration/options.ts";
import { addOptions, wholeNumberFlag } from "./command.ts";
import type { AddCommand } from "./command.ts";

const HELP = `
Exit status:
  0  the agents found no problem, or only notes
  1  no agent could be reached
  2  the command line or the environment is invalid
  3  a problem was found, or one of several agents could not be reached`;

export const addDoctor: AddCommand = (program, context) => {
  const command = program
    .command("doctor")
    .description("diagnose problems in the cluster and suggest remedies")
    .option("--json", "print JSON")
    .option(
      "--recent <minutes>",
      "report older failures of members as notes, which do not affect the exit status (default: 60)",
    )
    .addHelpText("after", HELP);
  addOptions(command, DOCTOR_OPTIONS).action(async (flags: Flags) => {
    const minutes = wholeNumberFlag(flags, "recent", 0);
    const options = minutes === undefined ? {} : { noteAfterMs: 60_000 * minutes };
    const { runDoctor } = await import("../doctor/run.ts");
    context.end(await runDoctor(flags, context.terminal, options));
  });
};
