/**
 * Reconstructs a command line.
 * @module
 */
import type { Command } from "@hearsay/terminal/program";

/** The arguments and options as they were given, for a reader who wants to run the same again. */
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
