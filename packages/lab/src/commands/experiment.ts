/**
 * The `hearsay experiment` command.
 * @module
 */
import type { Terminal } from "@hearsay/terminal";
import { LAB_COMMANDS } from "@hearsay/terminal/lab-commands";
import { Command } from "@hearsay/terminal/program";
import type { End } from "@hearsay/terminal/program";
import { descriptionOf, isProtocol, PROTOCOLS } from "../experiments/protocols.ts";

/**
 * Adds the command. It passes all options through, because each experiment declares its own
 * parameters as options.
 */
export function addExperiment(program: Command, terminal: Terminal, end: End): void {
  program
    .command("experiment")
    .description(LAB_COMMANDS.experiment.description)
    .usage("PROTOCOL [EXPERIMENT] [options]")
    .argument("[args...]")
    .helpOption(false)
    .allowUnknownOption()
    .passThroughOptions()
    .action(async ([first, ...others]: string[]) => {
      const args = first === "help" ? [...others, "--help"] : [first ?? "--help", ...others];
      const configure = (command: Command): Command => command.copyInheritedSettings(program);
      if (args[0] === "--help" || args[0] === "-h") return listOf(configure).outputHelp();
      const { runExperimentCommand } = await import("../experiments/experiment-command.ts");
      end(await runExperimentCommand(args, terminal, configure));
    });
}

/** A command whose help lists the protocols. */
function listOf(configure: (command: Command) => Command): Command {
  const list = configure(new Command("hearsay experiment"));
  for (const protocol of Object.keys(PROTOCOLS).filter(isProtocol)) {
    configure(list.command(protocol)).description(descriptionOf(protocol));
  }
  return list;
}
