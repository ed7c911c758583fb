/**
 * `hearsay completion`.
 * @module
 */
import { expected } from "@hearsay/terminal";
import type { AddCommand } from "./command.ts";

const HELP = `
For the current shell:          source <(hearsay completion bash)
For all future shells, as root:
  hearsay completion bash > /etc/bash_completion.d/hearsay
  hearsay completion zsh > /usr/local/share/zsh/site-functions/_hearsay
  hearsay completion fish > /etc/fish/completions/hearsay.fish`;

/**
 * Adds `hearsay completion`, which requires all other commands to be declared on the same program.
 */
export const addCompletion: AddCommand = (program, context) => {
  program
    .command("completion")
    .description("print a completion script for bash, zsh or fish")
    .argument("<shell>", "bash, zsh or fish")
    .addHelpText("after", HELP)
    .action(async (shell: string) => {
      const { scriptFor } = await import("../completion/script.ts");
      const script = await scriptFor(shell, program, context.terminal);
      if (script === undefined) throw expected("shell", "bash, zsh or fish", shell);
      context.terminal.stdout.write(script);
    });
};
