/**
 * `hearsay aggregate`.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

export const addAggregate: AddCommand = (program, context) => {
  clientCommand(program, "aggregate", "show an aggregate over all nodes, such as their mean load")
    .argument(
      "[name]",
      "load, rss, or an aggregate that a program has defined; omit it to list all aggregates",
    )
    .option("--watch", "print new results, one per line, until Ctrl-C")
    .option("--count <results>", "with --watch, exit after this many results")
    .option("--json", "print JSON; with --watch, one object per line, as the API sends it")
    .action(async (name: string | undefined, flags: Flags) => {
      const aggregateText = await import("../output/aggregate-text.ts");
      if (flags["watch"] === true) {
        if (name === undefined) throw new UsageError("--watch: expected the name of an aggregate");
        return context.follow(
          flags,
          (agent, stop) => agent.results(name, stop),
          aggregateText.aggregateLine,
        );
      }
      const agent = await context.client(flags);
      if (name === undefined) {
        const { aggregates } = await agent.aggregates();
        const rows = aggregates.map(aggregateText.aggregateRow);
        return context.showTable(flags, { aggregates }, aggregateText.AGGREGATE_HEAD, rows);
      }
      const result = await agent.aggregate(name);
      const { columns } = await import("@hearsay/terminal/tables");
      const lines = columns(["", ""], aggregateText.aggregateLines(result)).trimStart();
      context.show(flags, result, lines);
    });
};
