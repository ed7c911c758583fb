/**
 * `hearsay overlay`.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

export const addOverlay: AddCommand = (program, context) => {
  clientCommand(program, "overlay", "show the links that carry topics")
    .option("--json", "print JSON")
    .option("--dot", "print a graph for Graphviz")
    .action(async (flags: Flags) => {
      const agent = await context.client(flags);
      const overlay = await agent.overlay();
      if (flags["json"] !== true && flags["dot"] === true) {
        const { overlayDot } = await import("../output/overlay-dot.ts");
        return context.print(overlayDot(overlay));
      }
      const links = overlay.neighbours.map(({ name, address, push }) => {
        return [printable(name), address, push];
      });
      const passivePeers = overlay.passive.map(({ name, address }) => {
        return [printable(name), address, "passive"];
      });
      await context.showTable(
        flags,
        overlay,
        ["NEIGHBOUR", "ADDRESS", "PUSH"],
        [...links, ...passivePeers],
      );
      if (links.length > 0 || flags["json"] === true) return;
      context.print(`\n${overlay.overlay}: no link yet`);
    });
};
