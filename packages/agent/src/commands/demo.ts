/**
 * `hearsay demo`.
 * @module
 */
import type { Flags } from "../configuration/option-sources.ts";
import { DEMO_OPTIONS } from "../configuration/options.ts";
import { addOptions } from "./command.ts";
import type { AddCommand } from "./command.ts";

export const addDemo: AddCommand = (program, context) => {
  const command = program
    .command("demo")
    .description("run a small cluster on this machine, in which you can kill and pause nodes");
  addOptions(command, DEMO_OPTIONS).action(async (flags: Flags) => {
    const { demoSettings } = await import("../configuration/settings.ts");
    const { runDemo } = await import("../demo/run.ts");
    context.end(await runDemo(demoSettings(flags, context.terminal.env), context.terminal));
  });
};
