/**
 * Promise: every command, argument, option and environment variable of earlier versions works with today's command line.
 *
 * Both command lines are read in the same way, from the `--help` of each command. An option that today's help does not show may
 * still be accepted, as a hidden alias is: then the command is called with it.
 * @module
 */
import { describe, each, run } from "../gate/programs.mjs";
import { commandOf } from "./baseline.mjs";
import { entriesOf, readList, withVersions } from "./lists.mjs";

/**
 * @typedef {{ required: number, most: number, options: string[], variables: string[] }} Signature
 *   `required` and `most` count the arguments; `options` are spelled `--json`, `--name <>` or `--name []`.
 */

/** Stands for "any number of arguments", as JSON has no infinity. */
const ANY_NUMBER = 1000;

/**
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {import("./baseline.mjs").Assertions} assertions
 */
export async function checkCommands({ today }, assertions) {
  const file = commandOf(today);
  await each(Object.entries(readList("commands")), 2, async ([path, listed]) => {
    const old = promisedSignature(listed);
    const claim = `\`${path}\` takes what it has taken since ${Object.keys(listed["most"] ?? {})[0]}`;
    const outcome = await ask(file, path, ["--help"]);
    if (!isHelpOf(path, outcome.stdout)) {
      assertions.that(false, claim, `there is no such command\n${describe(outcome)}`);
      return;
    }
    const broken = await each(brokenPromises(signatureOf(outcome.stdout), old), 1, async (part) =>
      part.startsWith("-") && (await isAccepted(file, path, part)) ? [] : [part],
    );
    const lost = withVersions(broken.flat(), listed["options"], listed["variables"]);
    assertions.that(lost === "", claim, `not any more:\n${lost}`);
  });
}

/**
 * The signature that accepts the calls of all versions.
 * @param {import("./lists.mjs").List[string]} listed
 * @returns {Signature}
 */
export function promisedSignature({ required, most, options, variables }) {
  return {
    required: Math.min(...entriesOf(required).map(Number)),
    most: Math.max(...entriesOf(most).map(Number)),
    options: entriesOf(options),
    variables: entriesOf(variables),
  };
}

/**
 * The signature of every command that a command line has, as entries for the list.
 * @param {string} file
 * @returns {Promise<import("./lists.mjs").Offer>}
 */
export async function readCommandLine(file) {
  /** @type {import("./lists.mjs").Offer} */
  const found = {};
  /** @param {string} path */
  const read = async (path) => {
    const { stdout } = await ask(file, path, ["--help"]);
    if (!isHelpOf(path, stdout)) throw new Error(`no help of ${path}: ${stdout}`);
    const { required, most, ...names } = signatureOf(stdout);
    found[path] = { required: [`${required}`], most: [`${most}`], ...names };
    await each(subcommandsOf(stdout), 2, (command) => read(`${path} ${command}`));
  };
  await read("hearsay");
  return Object.fromEntries(Object.entries(found).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * What a command took and does not take any more.
 * @param {Signature} today
 * @param {Signature} old
 * @returns {string[]}
 */
export function brokenPromises(today, old) {
  const options = new Set(today.options);
  const isKnown = (/** @type {string} */ option) =>
    // A value that may be left out can also be given.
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
 * The commands that a help lists, under "Commands" or under headings such as "Everyday commands".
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
 * The terms that a section of a help explains, without the explanations.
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
 * For an unknown command the help is that of the command above it.
 * @param {string} path
 * @param {string} help
 */
function isHelpOf(path, help) {
  const names = /^[^<[]*/u.exec(usageOf(help))?.[0].trim() ?? "";
  return names !== "" && names.split(/\s+/u).length === path.split(" ").length;
}

/**
 * Whether a command accepts an option that its help does not show. A second option, which cannot exist, keeps the command from
 * doing anything.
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
