/**
 * Copies TypeDoc's pages into the site. It adds an index page that lists the modules, and adds the
 * import statement to the page of each name.
 * @module
 */
import { cpSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { root } from "../checks/rules/sources.mjs";
import { MODULES } from "./modules.mjs";

/**
 * @param {string} from The folder with TypeDoc's output.
 * @param {string} to
 * @throws Error if a name has no page
 */
export function writeApiPages(from, to) {
  cpSync(from, to, { recursive: true });
  writeFileSync(join(to, "index.md"), firstPage());
  for (const { specifier, folder, names } of MODULES) {
    const files = readdirSync(join(to, folder), { recursive: true, encoding: "utf8" }).filter(
      (file) => /^(?:classes|functions|interfaces|type-aliases|variables)$/u.test(dirname(file)),
    );
    for (const { name, isType } of names) {
      // If two names differ only in case, TypeDoc appends a number to one of the file names.
      const own = files.filter((file) => basename(file, ".md").replace(/-\d$/u, "") === name);
      if (own.length === 0) throw new Error(`${name} of ${specifier} has no page`);
      const line = `import ${isType ? "type " : ""}{ ${name} } from "${specifier}"`;
      const note = `\`${line}\``;
      for (const file of own.map((one) => join(to, folder, one))) {
        writeFileSync(file, readFileSync(file, "utf8").replace(/^# .*$/mu, `$&\n\n${note}`));
      }
    }
  }
}

function firstPage() {
  const table = (/** @type {boolean} */ isForApplications) => {
    const rows = MODULES.filter((module) => module.isForApplications === isForApplications).map(
      ({ specifier, folder, source }) =>
        `| [\`${specifier}\`](./${folder}/index.md) | ${summaryOf(source)} |`,
    );
    return ["| import | has |", "| --- | --- |", ...rows].join("\n");
  };
  return `# API

Most programs need only [\`createNode\`](./hearsay/functions/createNode.md) and the [\`HearsayNode\`](./hearsay/classes/HearsayNode.md) that it returns. The manual says [what is stable](/docs/upgrading.md#api-stability).

## For applications

${table(true)}

## Building blocks

For authors of protocols and transports.

${table(false)}
`;
}

/**
 * The first sentence of an entry point's header, without the name of the module.
 * @param {string} source
 */
function summaryOf(source) {
  const text = readFileSync(join(root, source), "utf8").replaceAll(/\n \* ?/gu, " ");
  const sentence = /^\/\*\* (?:`[^`]+`: )?(?<sentence>.*?)\. /u.exec(text)?.groups?.["sentence"];
  return sentence ?? "";
}
