/**
 * The `hearsay papers` command.
 * @module
 */
import type { Terminal } from "@hearsay/terminal";
import { LAB_COMMANDS } from "@hearsay/terminal/lab-commands";
import type { Command, End } from "@hearsay/terminal/program";
import { spelled } from "./spelled.ts";
import { wholeNumber } from "./whole-number.ts";

const PAPERS_HELP = `
Papers: swim, lifeguard, hyparview, plumtree, sampling, demers, aggregation, state, laws.

Each measured value is shown next to the paper's value, with the expected value and the tolerance. The tolerance is the
paper's rounding, or four standard errors of the measurement. A star marks a value that is expected to differ from the
paper, and the reason is printed below it. Exit status 1 means that a value is outside its tolerance.

With --quick, all papers take about 8 minutes on one slow core, and sampling takes more than half of that time. Full
sizes take much longer. The progress and the estimated time left on this machine are printed to standard error.

Examples:
  hearsay papers swim S1 S4 --quick
  hearsay papers --quick --html papers.html`;

export function addPapers(program: Command, terminal: Terminal, end: End): void {
  program
    .command("papers")
    .description(LAB_COMMANDS.papers.description)
    .argument("[paper]", "swim, lifeguard, hyparview, plumtree, sampling… (default: all)")
    .argument("[cases...]", "cases of the paper, such as S1 (default: all)")
    .option("--quick", "use fewer nodes and runs; all papers together still take minutes")
    .option("--seed <number>", "seed of the first run", wholeNumber("--seed", 0), 1)
    .option(
      "--workers <number>",
      "number of threads (default: one per core)",
      wholeNumber("--workers", 1),
    )
    .option("--markdown", "print a Markdown table")
    .option("--json", "print JSON")
    .option("--html <file>", "also write an HTML page that explains each paper, with plots")
    .addHelpText("after", PAPERS_HELP)
    .action(async (paper: string | undefined, cases: string[], flags, command: Command) => {
      const { runPapersCommand } = await import("../papers/papers-command.ts");
      const given = ["papers", ...spelled(command)];
      end(await runPapersCommand(paper, cases, flags, terminal, given));
    });
}
