/**
 * `hearsay sim`: clusters in virtual time. What the commands do is loaded when they are asked for.
 * @module
 */
import type { Terminal } from "@hearsay/terminal";
import { LAB_COMMANDS } from "@hearsay/terminal/lab-commands";
import type { Command, End } from "@hearsay/terminal/program";
import { spelled } from "./spelled.ts";
import { scenarioUsageText } from "../sim/scenario-usage.ts";
import { wholeNumber } from "./whole-number.ts";

const MEASURE_HELP = `
Lists have commas; "none" leaves a part out. Each cell of the tables is run once for each seed.

Examples:
  hearsay sim measure --n 16,64 --loss 0,10 --trouble none
  hearsay sim measure --detector swim,phi,heartbeat,gems --n 64
  hearsay sim measure --html report.html`;

const RUN_HELP = `
A scenario begins with cluster (members of one cluster) or crowd (one protocol among many nodes): docs/simulator.md.

Exit status: 0 the results are those in the file, 1 they differ, or a checker found an error, 2 the command or the file is
wrong.

Examples:
  hearsay sim run story.scenario
  hearsay sim run story.scenario --update`;

const CAMPAIGN_HELP = `
Ctrl-C ends it and prints the results so far. Exit status: 0 no errors, 1 a checker found an error, 2 the command is wrong,
130 stopped by Ctrl-C.

Examples:
  hearsay sim campaign --seeds 64 --nodes 2..64 --seed 1
  hearsay sim campaign --seeds 4096 --out failures
  hearsay sim campaign --seeds 1000 --nodes 2..16 --with maps,state`;

const TRIALS_HELP = `
The default export of the file is a function that takes a seed and returns a trial, as for runCampaign of hearsay/sim.
Without a file, hearsay's own maps are tested. Exit status: 0 all trials passed, 1 one failed, 2 the command is wrong, 130
stopped by Ctrl-C.

Examples:
  hearsay sim trials --seeds 1000
  hearsay sim trials shop.trial.mjs --faults partition,loss,restart`;

export function addSim(program: Command, terminal: Terminal, end: End): void {
  const sim = program.command("sim").description(LAB_COMMANDS.sim.description);
  sim
    .command("run")
    .argument("<file>", "a scenario: commands and their results")
    .description("run a scenario, and compare the results with those in the file")
    .option("--update", "write the results into the file")
    .option(
      "--trace <file>",
      "write every input and output of every node into a file, for hearsay replay",
    )
    .option("--wire <mode>", "how packets travel: objects, bytes or sealed", "bytes")
    .option("--json", "print JSON")
    .addHelpText("after", () => `${RUN_HELP}\n\n${scenarioUsageText()}`)
    .action(async (file: string, flags) => {
      const { runScenarioCommand } = await import("../sim/run-command.ts");
      end(runScenarioCommand(file, flags, terminal));
    });
  sim
    .command("campaign")
    .description("run random scenarios with many faults, and check them for errors")
    .option("--seeds <number>", "number of scenarios", wholeNumber("--seeds", 1), 64)
    .option("--seed <number>", "the first seed", wholeNumber("--seed", 0), 1)
    .option("--nodes <least..most>", "sizes of clusters; small ones are more likely", "2..64")
    .option(
      "--wire <mode>",
      "how packets travel: objects, bytes or sealed (default: one seed in eight sealed, one in eight bytes, others objects)",
    )
    .option(
      "--with <parts>",
      "parts that nodes run: none, or some of topics,maps,state,detector,aggregates (default: each in one seed of eight)",
    )
    .option(
      "--workers <number>",
      "threads (default: one for each core)",
      wholeNumber("--workers", 1),
    )
    .option("--queue <url>", "let workers run the seeds: redis://HOST:PORT")
    .option("--no-shrink", "do not shorten failing scenarios")
    .option("--out <folder>", "write failing scenarios as files for hearsay sim run")
    .option("--progress", "show the progress also without a terminal")
    .option("--json", "print JSON")
    .addHelpText("after", CAMPAIGN_HELP)
    .action(async (flags) => {
      const { runCampaignCommand } = await import("../sim/campaign-command.ts");
      end(await runCampaignCommand(flags, terminal));
    });
  sim
    .command("trials")
    .argument("[file]", "a module that exports your program and its checks")
    .description(
      "run a program under random faults; after a failure, print the fewest faults that cause it",
    )
    .option("--seeds <number>", "number of trials", wholeNumber("--seeds", 1), 100)
    .option("--seed <number>", "the first seed", wholeNumber("--seed", 0), 1)
    .option("--nodes <least..most>", "sizes of clusters", "2..5")
    .option("--faults <names>", "faults that may happen, such as partition,loss,restart")
    .option(
      "--workers <number>",
      "threads (default: one for each core)",
      wholeNumber("--workers", 1),
    )
    .option("--json", "print JSON")
    .addHelpText("after", TRIALS_HELP)
    .action(async (file: string | undefined, flags) => {
      const { runTrialsCommand } = await import("../sim/trials-command.ts");
      end(await runTrialsCommand(file, flags, terminal));
    });
  sim
    .command("worker")
    .description("run seeds of campaigns from a queue, until stopped")
    .requiredOption("--queue <url>", "the queue of the campaign: redis://HOST:PORT")
    .option(
      "--workers <number>",
      "threads (default: one for each core)",
      wholeNumber("--workers", 1),
    )
    .action(async (flags) => {
      const { runWorkerCommand } = await import("../sim/campaign-command.ts");
      end(await runWorkerCommand(flags, terminal));
    });
  sim
    .command("measure")
    .description("measure detection time, false positives, traffic and joins of failure detectors")
    .option("--n <list>", "sizes of clusters", "16,64,128,512")
    .option("--loss <list>", "packet loss, in per cent", "0,5,10,25,50")
    .option("--configs <list>", "what to compare", "swim,probe,suspicion,buddy,lifeguard,hearsay")
    .option("--detector <list>", "compare these detectors instead: swim, phi, heartbeat, gems")
    .option(
      "--trouble <list>",
      "what happens to nodes in trouble: cut, block, stop, slow",
      "cut,stop,slow",
    )
    .option("--troubled <list>", "numbers of nodes in trouble", "0,1,4,16")
    .option("--of <number>", "size of a cluster with nodes in trouble", wholeNumber("--of", 2), 128)
    .option("--crashes <number>", "crashes in each cell", wholeNumber("--crashes", 1), 32)
    .option(
      "--seconds <number>",
      "virtual seconds at rest in each cell; twice that with trouble",
      wholeNumber("--seconds", 1),
      60,
    )
    .option("--seeds <number>", "number of runs of each cell", wholeNumber("--seeds", 1), 2)
    .option("--seed <number>", "seed of the first run", wholeNumber("--seed", 0), 1)
    .option(
      "--workers <number>",
      "threads (default: one for each core)",
      wholeNumber("--workers", 1),
    )
    .option("--markdown", "print Markdown tables")
    .option("--json", "print JSON")
    .option("--html <file>", "also write a page with plots")
    .addHelpText("after", MEASURE_HELP)
    .action(async (flags, command: Command) => {
      const { runMeasureCommand } = await import("../measure/measure-command.ts");
      const given = ["sim", "measure", ...spelled(command)];
      end(await runMeasureCommand(flags, terminal, given));
    });

  sim
    .command("compare")
    .description(
      "run one scenario on loopback sockets and in the simulator, and compare the packets",
    )
    .option("--n <number>", "number of nodes", wholeNumber("--n", 5), 24)
    .option(
      "--seconds <number>",
      "length on sockets, in real seconds",
      wholeNumber("--seconds", 20),
      60,
    )
    .option("--runs <number>", "runs in the simulator", wholeNumber("--runs", 2), 16)
    .option(
      "--seed <number>",
      "seed of the first run in the simulator",
      wholeNumber("--seed", 0),
      1,
    )
    .option("--markdown", "print a Markdown table")
    .option("--json", "print JSON")
    .action(async (flags) => {
      const { runCompareCommand } = await import("../worlds/compare-command.ts");
      end(await runCompareCommand(flags, terminal));
    });
}
