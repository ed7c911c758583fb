/**
 * Formats the links of one node as a Graphviz graph. Solid lines carry payloads, and dashed lines
 * carry announcements.
 * @module
 */
import type { OverlayJson } from "../answers/topics.ts";
import { printable } from "@hearsay/terminal/printable";

export function overlayDot({ node, overlay, neighbours, passive }: OverlayJson): string {
  const own = quoted(node);
  const links = neighbours.map(({ name, push }) => {
    return `  ${own} -- ${quoted(name)} [style=${push === "eager" ? "solid" : "dashed"}, label=${push}];`;
  });
  const passivePeers = passive.map(
    ({ name }) => `  ${own} -- ${quoted(name)} [style=dotted, color=gray];`,
  );
  return [
    `graph ${quoted(overlay)} {`,
    `  ${own} [shape=box];`,
    ...links,
    ...passivePeers,
    "}",
  ].join("\n");
}

function quoted(text: string): string {
  return `"${printable(text).replaceAll("\\", "\\\\").replaceAll('"', '\\"')}"`;
}
