/**
 * Promise: every command, argument, option and environment variable of the previous release works
 * with the current command line.
 *
 * The old and the current signatures are both parsed from the `--help` of each command. An option
 * that the current help does not show may still be accepted, for example as a hidden alias, so the
 * check tries such an option on the command.
 * @module
 */
import { describe, each, run } from "../gate/programs.mjs";
import { baselineFolder, commandOf, readJson } from "./baseline.mjs";

/**
 * @typedef {{ required: number, most: number, options: string[], variables: string[] }} Signature
 *   `required` and `most` are the minimum and maximum number of arguments. `options` are written
 *   as `--json`, `--name <>` (with a required value) or `--name []` (with an optional value).
 */

/** Stands for "any number of arguments", because JSON cannot represent Infinity. */
const ANY_NUMBER = 1000;

/**
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {import("./baseline.mjs").Assertions} assertions
 */
export async function checkCommands({ name, today }, assertions) {
  const file = commandOf(today);
  /** @type {Record<string, Signature>} */
  const promised = readJson(baselineFolder, "commands.json");
  await each(Object.entries(promised), 2, async ([path, old]) => {
    const claim = `\`${path}\` takes what it took in ${name}`;
    const outcome = await ask(file, path, ["--help"]);
    if (!isHelpOf(path, outcome.stdout)) {
      assertions.that(false, claim, `there is no such command\n${describe(outcome)}`);
      return;
    }
    const broken = await each(brokenPromises(signatureOf(outcome.stdout), old), 1, async (part) =>
      part.startsWith("-") && (await isAccepted(file, path, part)) ? [] : [part],
    );
    const lost = broken.flat().join("\n");
    assertions.that(lost === "", claim, `not any more:\n${lost}`);
  });
}

/**
 * Reads the signature of every command of a CLI, for `baseline/commands.json`.
 * @param {string} file
 * @returns {Promise<Record<string, Signature>>}
 */
export async function readCommandLine(file) {
  /** @type {Record<string, Signature>} */
  const found = {};
  /** @param {string} path */
  const read = async (path) => {
    const { stdout } = await ask(file, path, ["--help"]);
    if (!isHelpOf(path, stdout)) throw new Error(`no help of ${path}: ${stdout}`);
    found[path] = signatureOf(stdout);
    await each(subcommandsOf(stdout), 2, (command) => read(`${path} ${command}`));
  };
  await read("hearsay");
  return Object.fromEntries(Object.entries(found).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * Lists what a command accepted before and no longer accepts.
 * @param {Signature} today
 * @param {Signature} old
 * @returns {string[]}
 */
export function brokenPromises(today, old) {
  const options = new Set(today.options);
  const isKnown = (/** @type {string} */ option) =>
    // An option with an optional value accepts the old calls both with and without a value.
    options.has(option) || options.has(`${option.split(" ", 1)[0]} []`);
  const variables = new Set(today.variables);
  return [
    ...old.options.filter((option) => !isKnown(option)),
    ...old.variables.filter((variable) => !variables.has(variable)),
    ...(today.required > old.required ? [`only ${old.required} arguments`] : []),
    ...(today.most < old.most ? [`${old.most} arguments`] : []),
  ];
}

/**
 * @param {string} help What `--help` printed.
 * @returns {Signature}
 */
export function signatureOf(help) {
  const usage = usageOf(help);
  const words = usage.match(/[<[][^>\]]+[>\]]/gu) ?? [];
  const values = words.filter((word) => word !== "[options]" && word !== "[command]");
  const isOpen = values.some((word) => word.includes("..."));
  const options = section(help, "Options").flatMap((line) => {
    const value = /[<[]/u.exec(line)?.[0];
    const shape = value === undefined ? "" : value === "<" ? " <>" : " []";
    return Array.from(line.matchAll(/(?<![\w-])--?[a-z][\w-]*/giu), ([flag]) => flag + shape);
  });
  return {
    required: values.filter((word) => word.startsWith("<")).length,
    most: isOpen ? ANY_NUMBER : values.length,
    options: options.toSorted(),
    variables: [...new Set(help.match(/\bHEARSAY_[A-Z_]+\b/gu))].toSorted(),
  };
}

/**
 * The commands that a help text lists under "Commands" or under a heading such as "Everyday
 * commands".
 * @param {string} help
 * @returns {string[]}
 */
export function subcommandsOf(help) {
  const titles = help.match(/^(?:Commands|\w[\w ]* commands)(?=:$)/gmu) ?? [];
  const names = titles
    .flatMap((title) => section(help, title))
    .map((line) => /^[\w-]+/u.exec(line)?.[0] ?? "");
  return names.filter((name) => name !== "" && name !== "help");
}

/**
 * The terms that a section of a help text lists, without their descriptions.
 * @param {string} help
 * @param {string} title
 */
function section(help, title) {
  const body = new RegExp(`^${title}:\\n(?<body>(?: .*\\n?)*)`, "mu").exec(help)?.groups?.["body"];
  const terms = (body ?? "").matchAll(/^ {2}(?<term>\S+(?: \S+)*)/gmu);
  return Array.from(terms, ({ groups }) => groups?.["term"] ?? "");
}

/** @param {string} help */
function usageOf(help) {
  return /^Usage: (?<usage>.*(?:\n {2,}.*)*)/mu.exec(help)?.groups?.["usage"] ?? "";
}

/**
 * Whether a help text belongs to the command at `path`. An unknown command prints the help of its
 * parent command.
 * @param {string} path
 * @param {string} help
 */
function isHelpOf(path, help) {
  const names = /^[^<[]*/u.exec(usageOf(help))?.[0].trim() ?? "";
  return names !== "" && names.split(/\s+/u).length === path.split(" ").length;
}

/**
 * Whether a command accepts an option that its help does not show. A second, invalid option is
 * added to keep the command from doing anything.
 * @param {string} file
 * @param {string} path
 * @param {string} option
 */
async function isAccepted(file, path, option) {
  const [flag = "", value] = option.split(" ");
  const args = [flag, ...(value === undefined ? [] : ["1"]), "--no-such-option"];
  const { code, stderr } = await ask(file, path, args);
  return code === 2 && !stderr.includes(`'${flag}'`);
}

/**
 * @param {string} file
 * @param {string} path
 * @param {readonly string[]} args
 */
function ask(file, path, args) {
  const command = path.split(" ").slice(1);
  const cwd = process.cwd();
  return run(process.execPath, [file, ...command, ...args], { cwd, timeoutMs: 60_000 });
}
