/**
 * Reconstructs a command line.
 * @module
 */
import type { Command } from "@hearsay/terminal/program";

/**
 * Returns the arguments and options as the user gave them, so that a reader of the results can run
 * the same command again.
 */
export function spelled(command: Command): string[] {
  const options = command.options.flatMap((option) => {
    const name = option.attributeName();
    const long = option.long ?? "";
    if (command.getOptionValueSource(name) !== "cli") return [];
    const value = command.getOptionValue(name) as unknown;
    return value === true ? [long] : [long, String(value)];
  });
  return [...command.args, ...options];
}
