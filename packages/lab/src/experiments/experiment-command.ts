/**
 * `hearsay experiment`: runs one experiment with one or many sets of parameters, and shows the
 * results.
 * @module
 */
import { columns } from "@hearsay/terminal/tables";
import { EXIT, expected, UsageError } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { Command, Option } from "@hearsay/terminal/program";
import { cellsOf, parameterOptions, parseWhole } from "./arguments.ts";
import { reportCsv } from "./experiment-csv.ts";
import { experimentPage } from "./experiment-page.ts";
import { reportJson, reportText } from "./experiment-report.ts";
import type { ExperimentReport } from "./experiment-report.ts";
import { merge } from "./experiment.ts";
import type { Experiment, Sample } from "./experiment.ts";
import { doRuns, EXPERIMENTS, seededRuns } from "./experiments.ts";
import { descriptionOf, isProtocol, PROTOCOLS } from "./protocols.ts";
import { finite } from "../figures/json.ts";
import { checkPageFile, writePageFile } from "../figures/page-file.ts";
import { withProgress } from "../workers/progress.ts";

interface CommonFlags {
  readonly runs: number;
  readonly seed: number;
  readonly workers?: number;
  readonly json?: boolean;
  readonly csv?: boolean;
  readonly html?: string;
}

/** @param args the protocol, optionally the name of an experiment, and the options */
export async function runExperimentCommand(
  args: readonly string[],
  terminal: Terminal,
  configure: (command: Command) => Command,
): Promise<number> {
  const [protocol = "", ...rest] = args;
  if (!isProtocol(protocol)) {
    throw expected("PROTOCOL", `one of ${Object.keys(PROTOCOLS).join(", ")}`, protocol);
  }
  const [name] = rest;
  const experiments = EXPERIMENTS[protocol];
  const known = experiments.map((experiment) => experiment.name);
  if (name !== undefined && !name.startsWith("-") && !known.includes(name)) {
    throw expected("EXPERIMENT", `one of ${known.join(", ")}`, name);
  }
  let status: number = EXIT.ok;
  const program = configure(new Command("hearsay experiment"));
  const command = configure(program.command(protocol)).description(descriptionOf(protocol));
  for (const experiment of experiments) {
    const isDefault = experiment.name === PROTOCOLS[protocol];
    const own = configure(command.command(experiment.name, { isDefault }));
    addExperiment(own, experiment).action(async (flags: CommonFlags) => {
      status = await run(protocol, experiment, flags, terminal, args);
    });
    // The default experiment runs when no name is given, so the protocol's help also lists its
    // options.
    if (isDefault) command.addHelpText("after", () => `\n${own.helpInformation()}`);
  }
  await program.parseAsync([protocol, ...rest], { from: "user" });
  return status;
}

function addExperiment(command: Command, experiment: Experiment): Command {
  const measures = Object.entries(experiment.measures).map(([name, text]) => [`  ${name}`, text]);
  command
    .description(experiment.description)
    .addHelpText("after", `\nMeasures:\n${columns([], measures)}${SWEEP_HELP}`)
    .addOption(
      new Option("--runs <number>", "number of runs, each with its own seed")
        .default(5)
        .argParser(whole("--runs", 1)),
    )
    .addOption(
      new Option("--seed <number>", "seed of the first run")
        .default(1)
        .argParser(whole("--seed", 0)),
    )
    .addOption(
      new Option("--workers <number>", "number of threads (default: one per core)").argParser(
        whole("--workers", 1),
      ),
    )
    .option("--json", "print JSON with every value")
    .option("--csv", "print CSV with the mean and deviation of each measure")
    .option("--html <file>", "also write an HTML page with plots");
  for (const option of parameterOptions(experiment)) command.addOption(option);
  return command;
}

const SWEEP_HELP = `

With several values, all combinations are run: --n 100,1000 --loss 0..0.4:0.1`;

async function run(
  protocol: string,
  experiment: Experiment,
  flags: CommonFlags,
  terminal: Terminal,
  args: readonly string[],
): Promise<number> {
  const { runs, seed, workers, json, csv, html } = flags;
  if (json === true && csv === true) {
    throw new UsageError("--json and --csv both print to stdout; choose one of them");
  }
  const cells = cellsOf(experiment, flags as unknown as Record<string, unknown>);
  if (html !== undefined) checkPageFile(html);
  const list = cells.flatMap(({ parameters }) =>
    seededRuns({ protocol, experiment: experiment.name, parameters }, runs, seed),
  );
  const samples = await withProgress(terminal, "runs", ({ signal, step, expect, part }) => {
    expect(list.length);
    return doRuns(list, { workers, signal, onRun: step, onPart: part });
  });
  const measured = cells.map((cell, index) => {
    const own = samples.slice(index * runs, (index + 1) * runs);
    const done = own.filter((sample): sample is Sample => sample !== undefined);
    return Object.assign({ runs: done.length, values: merge(done) }, cell);
  });
  const report: ExperimentReport = { protocol, experiment, seed, cells: measured };
  const table = csv === true ? reportCsv : reportText;
  const text = json === true ? JSON.stringify(reportJson(report), finite, 2) : table(report);
  terminal.stdout.write(`${text}\n`);
  if (html !== undefined) {
    writePageFile(html, experimentPage(report, `hearsay experiment ${args.join(" ")}`));
  }
  return samples.includes(undefined) ? EXIT.failed : EXIT.ok;
}

function whole(flag: string, min: number): (text: string) => number {
  return (text) => {
    const value = parseWhole(min)(text, flag);
    if (value > 0xffff_ffff)
      throw new UsageError(`${flag}: expected at most 4294967295, got ${value}`);
    return value;
  };
}
