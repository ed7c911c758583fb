/**
 * Reads and changes the number of nodes in a scenario. The other commands follow the change:
 *
 *     6 nodes                       8 nodes                       4 nodes
 *     partition n1..n3 | n4..n6     partition n1..n4 | n5..n8     partition n1 n2 | n3 n4
 *     cut n1 -> n2..n6              cut n1 -> n2..n8              cut n1 -> n2..n4
 *     kill n6                       kill n6                       (removed)
 *
 * @module
 */
import { halvesText, listText, numberedNames } from "./node-lists.ts";
import type { Changed } from "./scenario-edit.ts";
import { scenarioLines } from "./scenario-lines.ts";

const SIZE = /^(\s*crowd\s+(?=\d)|\s*cluster\s+n1\.\.n(?=\d+(?:\s+[a-zA-Z]+=|\s*$)))(\d+)/mu;
/** One or more names or ranges. No scenario of the playground has a name with more digits. */
const LIST = /(?<=[\s|])n\d{1,4}(?:(?:\.\.|\s+)n\d{1,4})*(?=[\s|]|$)/gu;

/**
 * Returns the number of nodes: 6 for `cluster n1..n6`, 400 for `crowd 400 rumor`, and `undefined`
 * if the nodes have other names.
 */
export function sizeOf(scenario: string): number | undefined {
  const size = Number(SIZE.exec(scenario)?.[2]);
  return size > 0 ? size : undefined;
}

export function withSize(scenario: string, size: number): Changed {
  const before = sizeOf(scenario);
  if (before === undefined) return { scenario };
  const lines: string[] = [];
  const removed: string[] = [];
  for (const { text } of scenarioLines(scenario)) {
    const line = SIZE.test(text) ? text.replace(SIZE, `$1${size}`) : resized(text, before, size);
    if (line === undefined) removed.push(text.trim());
    else lines.push(line);
  }
  return { scenario: lines.join("\n"), removed };
}

/** Returns `undefined` if too few of the command's nodes remain. */
function resized(line: string, before: number, size: number): string | undefined {
  const [verb = ""] = line.trim().split(/\s/u);
  const lists = (line.match(LIST) ?? []).map(namesIn);
  if (verb.startsWith("#") || lists.length === 0) return line;
  const all = numberedNames(1, before);
  if (verb === "partition" && lists.map(listText).join(" | ") === halvesText(all)) {
    return `partition ${halvesText(numberedNames(1, size))}`;
  }
  const gone = new Set(numberedNames(size + 1, before));
  const kept = lists.map((list) => list.filter((name) => !gone.has(name)));
  // A node that is in no group reaches every node, so it would connect the sides of a partition.
  const dividesAll =
    (lists.length > 1 || verb === "ring") && new Set(lists.flat()).isSupersetOf(new Set(all));
  if (dividesAll) {
    const largest = kept.reduce((best, list) => (list.length >= best.length ? list : best));
    largest.push(...numberedNames(before + 1, size));
  }
  if (kept.flat().length === lists.flat().length) return line;
  let position = 0;
  const changed = line.replace(LIST, () => listText(kept[position++] ?? []));
  if (verb === "partition" || verb === "bridge") {
    const groups = changed.trim().slice(verb.length).split("|");
    const left = groups.map((group) => group.trim()).filter((group) => group !== "");
    return left.length < 2 ? undefined : `${verb} ${left.join(" | ")}`;
  }
  const least = verb === "ring" ? 3 : 1;
  return kept.every((list) => list.length >= least) ? changed : undefined;
}

function namesIn(list: string): string[] {
  return list.split(/\s+/u).flatMap((word) => {
    const [first = 0, last = first] = word.split("..").map((name) => Number(name.slice(1)));
    return numberedNames(first, last);
  });
}
