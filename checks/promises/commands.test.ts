import { expect, test } from "vitest";
import { brokenPromises, signatureOf, subcommandsOf } from "./commands.mjs";

const help = `Usage: hearsay kv set [options] <map> <key> [value...]

set a key

Arguments:
  map                  name of the map

Options:
  -c, --copies <nodes>  wait until so many other
                        nodes have it [HEARSAY_COPIES]
  --json                print JSON
`;

test("a command's signature is read from its help", () => {
  expect(signatureOf(help)).toEqual({
    required: 2,
    most: 1000,
    options: ["--copies <>", "--json", "-c <>"],
    variables: ["HEARSAY_COPIES"],
  });
});

test("a command that has more than it had keeps its promises", () => {
  const today = help.replace("  --json", "  --yaml\n  --json").replace("<key>", "[key]");
  expect(brokenPromises(signatureOf(today), signatureOf(help))).toEqual([]);
});

test.each([
  ["an option", "--json", "--yaml", ["--json"]],
  ["the value of an option", "--json ", "--json <file> ", ["--json"]],
  ["an environment variable", "HEARSAY_COPIES", "COPIES", ["HEARSAY_COPIES"]],
  ["arguments", " [value...]", "", ["1000 arguments"]],
  ["an optional argument", "[value...]", "<value...>", ["only 2 arguments"]],
])("a command that lost or changed %s breaks a promise", (_, from, to, broken) => {
  const today = help.replace(from, to);
  expect(brokenPromises(signatureOf(today), signatureOf(help))).toEqual(broken);
});

test.each([
  "Commands:\n  agent [options]  run a\n      member\n  lock <name>  wait\n  help [command]  help\n",
  "Everyday commands:\n  agent  run\n  help  help\n\nJob and lock commands:\n  lock  wait\n",
])("finds the commands of a help, with or without groups: %#", (lists) => {
  expect(subcommandsOf(`${lists}\nExit status:\n  0  success\n`)).toEqual(["agent", "lock"]);
});
