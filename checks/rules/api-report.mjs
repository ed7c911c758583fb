/**
 * Generates the reports in `api/` from the compiler's declaration files. Each entry point has one
 * report, with the tier, kind and signature of each name.
 *
 * A declaration is printed only once, at the first entry point that offers it. Comments are left
 * out, so that a diff shows only changes to the API.
 * @module
 */
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { TIERS } from "./declaration-file.mjs";
import { COMMENTS, DeclarationTree } from "./declaration-tree.mjs";

/**
 * @typedef {import("./declaration-file.mjs").Declaration} Declaration
 * @typedef {import("./declaration-file.mjs").Tier} Tier
 *
 * @typedef {object} ApiName
 * @property {string} name
 * @property {Tier} tier
 * @property {boolean} isType
 * @property {boolean} isDeprecated
 * @property {Declaration} declaration
 *
 * @typedef {object} EntryPoint
 * @property {string} specifier The specifier that programs import.
 * @property {string} source The path of the source file in the repository.
 * @property {string} report The path of the report in `api/`.
 * @property {DeclarationTree} tree
 * @property {ApiName[]} names The exported names, in alphabetical order.
 */

/**
 * The published packages. `entries` is a folder of entry points, or the file of the only entry
 * point. `tier` is the default for exports without a `@tier` comment.
 * @type {readonly { folder: string, name: string, entries: string, tier: Tier }[]}
 */
const PACKAGES = [
  { folder: "hearsay", name: "hearsay", entries: "entry", tier: "private" },
  { folder: "adapters", name: "@hearsay/adapters", entries: "entry", tier: "stable" },
  { folder: "agent", name: "@hearsay/agent", entries: "handler/handler.ts", tier: "stable" },
  { folder: "lab", name: "@hearsay/lab", entries: "index.ts", tier: "internal" },
];

/**
 * Reads the entry points of all published packages from the build output.
 * @param {string} root
 * @returns {EntryPoint[]} The entry points, starting with `hearsay`.
 */
export function entryPointsOf(root) {
  return PACKAGES.flatMap(({ folder, name, entries, tier }) => {
    const sources = `packages/${folder}/src`;
    const tree = new DeclarationTree(join(root, "packages", folder, "build"));
    // The library and the simulator compile into one folder.
    const built = folder === "hearsay" ? "hearsay/src/" : "";
    const files = entries.endsWith(".ts")
      ? [entries]
      : readdirSync(join(root, sources, entries))
          .filter((file) => file.endsWith(".ts") && !file.endsWith(".test.ts"))
          .toSorted((a, b) => Number(b === "index.ts") - Number(a === "index.ts") || byText(a, b))
          .map((file) => `${entries}/${file}`);
    return files.map((file) => {
      const subpath = basename(file, ".ts");
      return {
        specifier: subpath === "index" ? name : `${name}/${subpath}`,
        source: `${sources}/${file}`,
        report: `${folder}/${subpath}.txt`,
        tree,
        names: namesOf(tree, built + file.replace(/\.ts$/u, ".d.ts"), tier),
      };
    });
  });
}

/**
 * @param {DeclarationTree} tree
 * @param {string} file
 * @param {Tier} defaultTier
 * @returns {ApiName[]}
 */
export function namesOf(tree, file, defaultTier) {
  const names = Array.from(tree.exportsOf(file), ([name, exported]) => {
    const { declaration, isType, comment, tier = defaultTier } = exported;
    const [own = ""] = /^\/\*\*[^]*?\*\//u.exec(declaration.statements[0]?.text ?? "") ?? [];
    const isDeprecated = (comment + own).includes("@deprecated");
    return { name, tier, isType, isDeprecated, declaration };
  });
  return names.toSorted((a, b) => byText(a.name, b.name));
}

/**
 * Finds the "home" of each declaration, which is the first entry point that exports it in its most
 * public tier.
 * @param {readonly EntryPoint[]} entryPoints
 * @returns {Map<Declaration, { specifier: string, name: string, tier: Tier }>}
 */
export function homesOf(entryPoints) {
  const all = entryPoints.flatMap(({ specifier, names }) => {
    return names.map((one) => ({ specifier, ...one }));
  });
  const rank = (/** @type {ApiName} */ { tier, isDeprecated }) => {
    return 2 * TIERS.indexOf(tier) + Number(isDeprecated);
  };
  // Put the best candidate last, because a `Map` keeps the last value for a key.
  const worstFirst = all.toSorted((a, b) => rank(a) - rank(b)).toReversed();
  return new Map(worstFirst.map((one) => [one.declaration, one]));
}

/**
 * @param {readonly EntryPoint[]} entryPoints
 * @returns {Map<string, string>} The text of each report, keyed by its path in `api/`.
 */
export function reportsOf(entryPoints) {
  const homes = homesOf(entryPoints);
  const printed = new Set(homes.keys());
  const reports = entryPoints.map(({ specifier, report, tree, names }) => {
    const sections = TIERS.flatMap((tier) => names.filter((one) => one.tier === tier)).map(
      (one) => {
        const { name, tier, isDeprecated, declaration } = one;
        const title = `## ${name}: ${kindOf(one)}, ${tier}${isDeprecated && isOffered(tier) ? ", deprecated" : ""}`;
        const home = homes.get(declaration);
        const isHome = home?.specifier === specifier && home.name === name;
        return `${title}\n${isHome ? textOf(declaration) : `${home?.name} of ${home?.specifier}`}`;
      },
    );
    // Also print the declarations that programs depend on but cannot import: base classes, and the
    // types of options and results.
    const offered = names.filter(({ tier }) => isOffered(tier));
    const reached = [...tree.shownWith(offered.map(({ declaration }) => declaration))]
      .filter((declaration) => !printed.has(declaration))
      .toSorted((a, b) => byText(a.name, b.name) || byText(textOf(a), textOf(b)));
    for (const declaration of reached) {
      printed.add(declaration);
      sections.push(`## ${declaration.name}: not exported\n${textOf(declaration)}`);
    }
    const head = `# ${specifier}\nGenerated: node checks/rules/api.mjs --write`;
    return /** @type {const} */ ([report, `${[head, ...sections].join("\n\n")}\n`]);
  });
  return new Map(reports);
}

/** @type {(tier: Tier) => boolean} */
export const isOffered = (tier) => tier === "stable" || tier === "building-block";

/** @param {ApiName} name */
function kindOf({ declaration, isType }) {
  const kind = /\b(?:class|interface|type|function|const)\b/u.exec(textOf(declaration))?.[0];
  const isValue = declaration.statements.some((statement) => !statement.isType);
  return isValue && isType ? `type of a ${kind}` : kind;
}

/**
 * Returns a declaration without its comments. It keeps only the tags that restrict who may use a
 * member.
 * @param {Declaration} declaration
 */
function textOf({ statements }) {
  const texts = statements.map(({ text }) =>
    text
      .replaceAll(COMMENTS, (comment, at) => {
        const [tag] = /@(?:internal|advanced|deprecated)\b/u.exec(comment) ?? [];
        return tag === undefined || at === 0 ? "\0" : `${tag} \0`;
      })
      .replaceAll(/\0 */gu, "")
      .replace(/^(?:export )?(?:declare )?/u, "")
      .replace(/^ *#private;\n/mu, "")
      // The compiler puts a long union on one line, where a diff would not show which alternative
      // is new.
      .replace(/^type .{100,}$/mu, (line) => line.replaceAll(" | ", "\n  | ")),
  );
  return texts.join("\n").replaceAll(/ +$/gmu, "");
}

/** @type {(a: string, b: string) => number} */
const byText = new Intl.Collator("en").compare;
