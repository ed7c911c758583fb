/**
 * The `hearsay replay` command.
 * @module
 */
import type { Terminal } from "@hearsay/terminal";
import { LAB_COMMANDS } from "@hearsay/terminal/lab-commands";
import type { Command, End } from "@hearsay/terminal/program";
import { collect } from "./repeated-flag.ts";

const REPLAY_HELP = `
FILE is a recording made by "hearsay agent --record". It can also be a trace from the simulator, which is only printed.
CONDITION is the number of an input, or a membership event: join, suspect, alive, update, leave, fail or conflict. To stop
for one member only, write b=fail, or b=* for any event of that member. At a breakpoint, "?" lists the commands.
Exit status 1 means that a packet or an event differs from the recording.

Examples:
  hearsay replay a.recording
  hearsay replay a.recording --break b=suspect`;

export function addReplay(program: Command, terminal: Terminal, end: End): void {
  program
    .command("replay")
    .description(LAB_COMMANDS.replay.description)
    .argument("<file>", "the recording")
    .option("--step", "stop at every input")
    .option("--break <condition>", "stop when this happens; repeatable", collect)
    .option("--verbose", "show every input and output, not only events")
    .option("--node <name>", "replay only this node of a trace")
    .option("--tenants <module>", "a module whose default export is the node's option tenants")
    .option("--json", "print a line of JSON for each input")
    .addHelpText("after", REPLAY_HELP)
    .action(async (file: string, flags) => {
      const { runReplay } = await import("../replay/replay-command.ts");
      end(await runReplay(file, flags, terminal));
    });
}
