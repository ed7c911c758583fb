/**
 * Makes `docs/scenarios.md` of the usage of the commands. `npx vitest run reference -u` writes it anew.
 * @module
 */
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { parseCommand } from "hearsay/internal";
import { CLUSTER_USAGE, CROWD_USAGE } from "./scenario-usage.ts";
import type { ScenarioUsage } from "./scenario-usage.ts";

function table(usages: readonly ScenarioUsage[]): string {
  const rows = usages.map(({ examples, effect }) => {
    const commands = examples.map((example) => `\`${example.replaceAll("|", "\\|")}\``);
    return `| ${commands.join("<br>")} | ${effect} |`;
  });
  return ["| command | effect |", "| --- | --- |", ...rows].join("\n");
}

test("docs/scenarios.md is made from the usage of the commands", async () => {
  const page = `# Scenario commands

This page lists the commands of [scenario files](simulator.md#scenario-files). Durations have the unit \`ms\`, \`s\`, \`m\` or \`h\`. \`n1..n8\` stands for all names from n1 to n8. \`hearsay sim run --help\` prints the same list. To regenerate this page, run \`npx vitest run reference -u\`.

${table(CLUSTER_USAGE)}

## Crowds

${table(CROWD_USAGE)}
`;
  const file = fileURLToPath(new URL("../../../../docs/scenarios.md", import.meta.url));
  await expect(page).toMatchFileSnapshot(file);
});

test.each(CLUSTER_USAGE.flatMap(({ examples }) => examples))("%s is a command", (text) => {
  const { type } = parseCommand({ number: 1, text });
  expect(type.startsWith(text.split(" ")[0] as string)).toBe(true);
});

test("every command of a cluster has an example", () => {
  const verbs = CLUSTER_USAGE.flatMap(({ examples }) => examples.map((text) => text.split(" ")[0]));
  const all = [...new Set(verbs)].toSorted().join(", ");
  expect(() => parseCommand({ number: 3, text: "fly a" })).toThrow(
    `line 3: fly: there is no command "fly", expected one of ${all}`,
  );
});
