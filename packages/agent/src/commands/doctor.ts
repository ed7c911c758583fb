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
  0  nothing is wrong that can be seen from there, or there are only notes
  1  no agent runs where one was asked for
  2  the command line or the environment is wrong
  3  something is wrong: see above`;

export const addDoctor: AddCommand = (program, context) => {
  const command = program
    .command("doctor")
    .description("find what is wrong with the cluster, and what to do")
    .option("--json", "print JSON")
    .option(
      "--recent <minutes>",
      "a death that is longer ago is a note and does not set the status (default: 60)",
    )
    .addHelpText("after", HELP);
  addOptions(command, DOCTOR_OPTIONS).action(async (flags: Flags) => {
    const minutes = wholeNumberFlag(flags, "recent", 0);
    const options = minutes === undefined ? {} : { noteAfterMs: 60_000 * minutes };
    const { runDoctor } = await import("../doctor/run.ts");
    context.end(await runDoctor(flags, context.terminal, options));
  });
};
