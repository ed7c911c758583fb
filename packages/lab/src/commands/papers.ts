/**
 * `hearsay papers`.
 * @module
 */
import type { Terminal } from "@hearsay/terminal";
import { LAB_COMMANDS } from "@hearsay/terminal/lab-commands";
import type { Command, End } from "@hearsay/terminal/program";
import { spelled } from "./spelled.ts";
import { wholeNumber } from "./whole-number.ts";

const PAPERS_HELP = `
Papers: swim, lifeguard, hyparview, plumtree, sampling, demers, aggregation, state, laws. Each value is shown beside the
paper's, with the expected value and the tolerance: the paper's rounding, or four standard errors of the measurement. A star
marks a value that is expected to differ from the paper's; the reason is below it.
Exit status 1 means that a value is not as expected.

Examples:
  hearsay papers swim S1 S4 --quick
  hearsay papers --quick --html papers.html`;

export function addPapers(program: Command, terminal: Terminal, end: End): void {
  program
    .command("papers")
    .description(LAB_COMMANDS.papers.description)
    .argument("[paper]", "swim, lifeguard, hyparview, plumtree, sampling… (default: all)")
    .argument("[cases...]", "cases of the paper, such as S1 (default: all)")
    .option("--quick", "fewer runs: seconds instead of minutes")
    .option("--seed <number>", "seed of the first run", wholeNumber("--seed", 0), 1)
    .option(
      "--workers <number>",
      "threads (default: one for each core)",
      wholeNumber("--workers", 1),
    )
    .option("--markdown", "print a Markdown table")
    .option("--json", "print JSON")
    .option("--html <file>", "also write a page: what each paper teaches, with pictures")
    .addHelpText("after", PAPERS_HELP)
    .action(async (paper: string | undefined, cases: string[], flags, command: Command) => {
      const { runPapersCommand } = await import("../papers/papers-command.ts");
      const given = ["papers", ...spelled(command)];
      end(await runPapersCommand(paper, cases, flags, terminal, given));
    });
}
