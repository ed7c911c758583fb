/** The built `hearsay` command, which prints its log if it fails. */
import { Command } from "@hearsay/terminal/test/processes";
import type { Within } from "./within.ts";

export class HearsayCommand extends Command {
  /** The flags before the subcommand are those of Node.js. */
  constructor(within: Within, ...words: string[]) {
    const engine = words.splice(
      0,
      words.findIndex((word) => !word.startsWith("--")),
    );
    super(words, {}, { within: (node, ...line) => within(node, ...engine, ...line) });
    void this.ended.then(({ status }) => status && process.stderr.write(this.stderr));
  }
}
