/**
 * Finds everything that the exports of some declaration files refer to, through all files that
 * these import.
 *
 * The compiler writes a declaration file for each source, with names for other sources. Programs do
 * not need those that no export refers to.
 * @module
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readDeclarations } from "./declaration-file.mjs";

/**
 * @typedef {import("./declaration-file.mjs").Declaration} Declaration
 * @typedef {import("./declaration-file.mjs").DeclarationFile} DeclarationFile
 * @typedef {import("./declaration-file.mjs").Link} Link
 *
 * @typedef {object} Exported
 * @property {Declaration} declaration
 * @property {boolean} isType Whether programs may use it as a type alone.
 * @property {string} comment Of the export alone, such as that a name is deprecated.
 * @property {import("./declaration-file.mjs").Tier | undefined} tier As the exporting file gives it.
 */

export const COMMENTS = /\/\*\*(?:(?!\*\/)[^])*\*\/\n?/gu;
const CLASS = /^(?:export )?declare (?:abstract )?class /mu;

export class DeclarationTree {
  #folder;
  /** @type {Map<string, DeclarationFile>} */
  #files = new Map();
  /** @type {Map<string, Map<string, Exported>>} By the path of the file that exports them. */
  #exports = new Map();
  /** @type {Set<Declaration>} */
  #needed = new Set();

  /** @param {string} folder */
  constructor(folder) {
    this.#folder = folder;
  }

  /**
   * @param {string} path
   * @returns {Map<string, Exported>}
   */
  exportsOf(path) {
    const known = this.#exports.get(path);
    if (known !== undefined) return known;
    const { declared, exported, everythingOf } = this.#read(path);
    /** @type {Map<string, Exported>} */
    const found = new Map();
    // What a file names itself comes before what it exports with everything of another.
    for (const other of everythingOf) {
      for (const [name, one] of this.exportsOf(other)) found.set(name, one);
    }
    for (const [name, link] of exported) {
      const { declaration, isType, comment } = this.#follow(path, link);
      found.set(name, {
        declaration,
        isType: isType || link.isType,
        comment: link.comment || comment,
        tier: link.tier,
      });
    }
    for (const [name, declaration] of declared) {
      if (!declaration.isExported) continue;
      const isType = declaration.statements.every((statement) => statement.isType);
      found.set(name, { declaration, isType, comment: "", tier: declaration.tier });
    }
    this.#exports.set(path, found);
    return found;
  }

  /**
   * Keeps a declaration, and everything that it refers to.
   * @param {Declaration} declaration
   */
  need(declaration) {
    if (this.#needed.has(declaration)) return;
    this.#needed.add(declaration);
    for (const { words } of declaration.statements) {
      for (const { name } of words) {
        const other = this.#find(declaration.file, name);
        if (other !== undefined) this.need(other);
      }
    }
  }

  /**
   * A name for each declaration that is kept: its own, unless another has it already. The first ones choose first.
   * @param {Iterable<Declaration>} first
   * @returns {Map<Declaration, string>}
   */
  nameAll(first) {
    /** @type {Map<Declaration, string>} */
    const named = new Map();
    const taken = new Set();
    for (const declaration of new Set([...first, ...this.#sorted()])) {
      let { name } = declaration;
      for (let i = 1; taken.has(name); i++) name = `${declaration.name}$${i}`;
      taken.add(name);
      named.set(declaration, name);
    }
    return named;
  }

  /**
   * What a program can meet in an editor: these exports and what their public members refer to. Of other classes, only base classes
   * count.
   * @param {Iterable<Declaration>} exported
   * @returns {Set<Declaration>}
   */
  shownWith(exported) {
    const shown = new Set(exported);
    // A set grows while it is walked.
    for (const { file, statements } of shown) {
      for (const { text, words } of statements) {
        for (const { at, name, isInternal } of words) {
          const other = isInternal ? undefined : this.#find(file, name);
          const isClass = other?.statements.some((one) => CLASS.test(one.text));
          if (other && (!isClass || text.endsWith("extends ", at))) shown.add(other);
        }
      }
    }
    return shown;
  }

  /**
   * @param {ReadonlyMap<Declaration, string>} named
   * @param {(text: string, declaration: Declaration) => string} edit Changes each statement.
   * @returns {string} All that is kept, as one file.
   */
  print(named, edit) {
    const texts = this.#sorted().flatMap((declaration) => {
      const { file, statements } = declaration;
      return statements.map(({ text, words }) => {
        let renamed = text;
        for (const { at, name } of words.toReversed()) {
          const other = this.#find(file, name);
          const now = (other && named.get(other)) ?? name;
          if (now !== name) renamed = renamed.slice(0, at) + now + renamed.slice(at + name.length);
        }
        return edit(renamed, declaration);
      });
    });
    return `${texts.join("\n")}\nexport {};\n`;
  }

  #sorted() {
    return [...this.#needed].sort((a, b) => (a.file.path < b.file.path ? -1 : 1));
  }

  /**
   * @param {DeclarationFile} file
   * @param {string} name
   * @returns {Declaration | undefined} What the name means in this file; nothing for those of the language.
   */
  #find({ path, declared, imported }, name) {
    const link = imported.get(name);
    return declared.get(name) ?? (link && this.#follow(path, link).declaration);
  }

  /**
   * @param {string} path
   * @param {Link} link
   */
  #follow(path, { from, name }) {
    const found = this.exportsOf(from).get(name);
    if (found === undefined) throw new Error(`${path}: ${from} does not export ${name}`);
    return found;
  }

  /**
   * @param {string} path
   * @returns {DeclarationFile}
   */
  #read(path) {
    const known = this.#files.get(path);
    if (known !== undefined) return known;
    const file = readDeclarations(path, readFileSync(join(this.#folder, path), "utf8"));
    this.#files.set(path, file);
    return file;
  }
}
