/**
 * Registers the commands that `@hearsay/lab` implements. That package is optional, and is not
 * loaded for any other command.
 * @module
 */
import { existsSync } from "node:fs";
import { CommandError } from "@hearsay/terminal";
import { LAB_COMMANDS } from "@hearsay/terminal/lab-commands";
import type { Command } from "@hearsay/terminal/program";
import type { AddCommand } from "./command.ts";

export const addLabCommands: AddCommand = (program, context) => {
  const usages = new Map<Command, string>();
  for (const [name, { usage, description }] of Object.entries(LAB_COMMANDS)) {
    const command = program
      .command(name)
      .description(description)
      .argument("[args...]")
      .helpOption(false)
      .allowUnknownOption()
      .passThroughOptions()
      .action(async (args: string[]) => {
        const lab = await import("@hearsay/lab").catch(async (error: unknown) => {
          throw isMissing(error) ? await notInstalled(name) : error;
        });
        context.end(await lab.runCommand([name, ...args], context.terminal));
      });
    usages.set(command, usage);
  }
  const { subcommandTerm } = program.createHelp();
  program.configureHelp({
    ...program.configureHelp(),
    subcommandTerm: (command) => usages.get(command) ?? subcommandTerm(command),
  });
};

/** Whether the missing module is the lab package itself, rather than one of its dependencies. */
function isMissing(error: unknown): boolean {
  const { code, message } = error as NodeJS.ErrnoException;
  return code === "ERR_MODULE_NOT_FOUND" && message.includes("'@hearsay/lab'");
}

async function notInstalled(name: string): Promise<CommandError> {
  const install = (await isGlobal()) ? "npm install --global" : "npm install";
  return new CommandError(
    `hearsay ${name} needs the package @hearsay/lab, which is not on npm yet; ` +
      `run \`npm run packs\` in a clone of hearsay, then here: ${install} CLONE/dist/packs/*.tgz`,
  );
}

/**
 * Detects a global installation: a project has a `package.json` next to its `node_modules`, and a
 * global installation does not. The path is split at the first `node_modules`, because an
 * installation from git nests the agent deeper than an installation from a tarball.
 */
async function isGlobal(): Promise<boolean> {
  const { PACKAGE_FOLDER } = await import("../package-folder.ts");
  const [project] = PACKAGE_FOLDER.href.split("/node_modules/", 1);
  return !existsSync(new URL(`${project}/package.json`));
}
