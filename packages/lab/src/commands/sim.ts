/**
 * The `hearsay sim` commands, which run clusters in virtual time. The implementation of each
 * command is loaded only when the command runs.
 * @module
 */
import type { Terminal } from "@hearsay/terminal";
import { LAB_COMMANDS } from "@hearsay/terminal/lab-commands";
import type { Command, End } from "@hearsay/terminal/program";
import { collect } from "./repeated-flag.ts";
import { spelled } from "./spelled.ts";
import { scenarioUsageText } from "../sim/scenario-usage.ts";
import { wholeNumber } from "./whole-number.ts";

const MEASURE_HELP = `
Separate the values of a list with commas; "none" skips that part of the measurement. Each cell of the tables is run once
for each seed.

Examples:
  hearsay sim measure --n 16,64 --loss 0,10 --trouble none
  hearsay sim measure --detector swim,phi,heartbeat,gems --n 64
  hearsay sim measure --html report.html`;

const RUN_HELP = `
A scenario begins with the command cluster (the members of one cluster) or crowd (one protocol on many nodes). See
docs/simulator.md.

Exit status: 0 if the results match the file, 1 if they differ or a checker found an error, 2 if the command or the file is
invalid.

Examples:
  hearsay sim run story.scenario
  hearsay sim run story.scenario --update`;

const CAMPAIGN_HELP = `
Ctrl-C stops the campaign and prints the results so far. Exit status: 0 if no errors were found, 1 if a checker found an
error, 2 if the command is invalid, 130 after Ctrl-C.

Examples:
  hearsay sim campaign --seeds 64 --nodes 2..64 --seed 1
  hearsay sim campaign --seeds 4096 --out failures
  hearsay sim campaign --seeds 1000 --nodes 2..16 --with maps,state`;

const TRIALS_HELP = `
The default export of the file is a function that takes a seed and returns a trial, as for runCampaign of hearsay/sim.
Without a file, the command tests hearsay's own maps. Exit status: 0 if all trials passed, 1 if a trial failed, 2 if the
command is invalid, 130 after Ctrl-C.

Examples:
  hearsay sim trials --seeds 1000
  hearsay sim trials shop.trial.mjs --faults partition,loss,restart`;

export function addSim(program: Command, terminal: Terminal, end: End): void {
  const sim = program.command("sim").description(LAB_COMMANDS.sim.description);
  sim
    .command("run")
    .argument("<file>", "a scenario file: commands and their expected results")
    .description("run a scenario, and compare the results with those in the file")
    .option("--update", "write the results into the file")
    .option(
      "--trace <file>",
      "write every input and output of every node into a file, for hearsay replay",
    )
    .option("--wire <mode>", "how packets are transported: objects, bytes or sealed", "bytes")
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
    .option(
      "--nodes <least..most>",
      "range of cluster sizes; small clusters are more likely",
      "2..64",
    )
    .option(
      "--wire <mode>",
      "how packets are transported: objects, bytes or sealed (default: objects, but bytes and sealed each for one seed in eight)",
    )
    .option(
      "--with <parts>",
      "protocols to run in addition to membership: none, or some of topics,maps,state,detector,aggregates (default: each for one seed in eight)",
    )
    .option(
      "--workers <number>",
      "number of threads (default: one per core)",
      wholeNumber("--workers", 1),
    )
    .option(
      "--queue <url>",
      "distribute the seeds to workers through this queue: redis://HOST:PORT",
    )
    .option("--no-shrink", "do not shrink failing scenarios")
    .option("--out <folder>", "write failing scenarios as files for hearsay sim run")
    .option("--progress", "show progress even if the output is not a terminal")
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
      "run a program under random faults; after a failure, print the shortest list of faults that reproduces it",
    )
    .option("--seeds <number>", "number of trials", wholeNumber("--seeds", 1), 100)
    .option("--seed <number>", "the first seed", wholeNumber("--seed", 0), 1)
    .option("--nodes <least..most>", "range of cluster sizes", "2..5")
    .option("--faults <names>", "faults that may happen, such as partition,loss,restart")
    .option(
      "--workers <number>",
      "number of threads (default: one per core)",
      wholeNumber("--workers", 1),
    )
    .option(
      "--timeline <filter>",
      'print what matches in each shrunk run: all, or fields such as "node=n1 type=request,answer"; repeatable',
      collect,
    )
    .option("--json", "print JSON")
    .addHelpText("after", TRIALS_HELP)
    .action(async (file: string | undefined, flags) => {
      const { runTrialsCommand } = await import("../sim/trials-command.ts");
      end(await runTrialsCommand(file, flags, terminal));
    });
  sim
    .command("worker")
    .description("run campaign seeds from a queue until stopped")
    .requiredOption("--queue <url>", "the queue of the campaign: redis://HOST:PORT")
    .option(
      "--workers <number>",
      "number of threads (default: one per core)",
      wholeNumber("--workers", 1),
    )
    .action(async (flags) => {
      const { runWorkerCommand } = await import("../sim/campaign-command.ts");
      end(await runWorkerCommand(flags, terminal));
    });
  sim
    .command("measure")
    .description("measure detection time, false positives, traffic and joins of failure detectors")
    .option("--n <list>", "cluster sizes", "16,64,128,512")
    .option("--loss <list>", "packet loss, in per cent", "0,5,10,25,50")
    .option(
      "--configs <list>",
      "the configurations to compare",
      "swim,probe,suspicion,buddy,lifeguard,hearsay",
    )
    .option("--detector <list>", "compare these detectors instead: swim, phi, heartbeat, gems")
    .option(
      "--trouble <list>",
      "how the impaired nodes are impaired: cut, block, stop, slow",
      "cut,stop,slow",
    )
    .option("--troubled <list>", "numbers of impaired nodes", "0,1,4,16")
    .option(
      "--of <number>",
      "size of a cluster that has impaired nodes",
      wholeNumber("--of", 2),
      128,
    )
    .option("--crashes <number>", "crashes in each cell", wholeNumber("--crashes", 1), 32)
    .option(
      "--seconds <number>",
      "virtual seconds of steady state in each cell; doubled with impaired nodes",
      wholeNumber("--seconds", 1),
      60,
    )
    .option("--seeds <number>", "number of runs of each cell", wholeNumber("--seeds", 1), 2)
    .option("--seed <number>", "seed of the first run", wholeNumber("--seed", 0), 1)
    .option(
      "--workers <number>",
      "number of threads (default: one per core)",
      wholeNumber("--workers", 1),
    )
    .option("--markdown", "print Markdown tables")
    .option("--json", "print JSON")
    .option("--html <file>", "also write an HTML page with plots")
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
      "duration of the run on sockets, in real seconds",
      wholeNumber("--seconds", 20),
      60,
    )
    .option("--runs <number>", "number of runs in the simulator", wholeNumber("--runs", 2), 16)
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
