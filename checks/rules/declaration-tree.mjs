/**
 * Finds everything that the exports of declaration files refer to, following their imports
 * transitively.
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
 * @property {boolean} isType Whether programs can use the name only as a type.
 */

export const COMMENTS = /\/\*\*(?:(?!\*\/)[^])*\*\/\n?/gu;
const CLASS = /^(?:export )?declare (?:abstract )?class /mu;

export class DeclarationTree {
  #folder;
  /** @type {Map<string, DeclarationFile>} */
  #files = new Map();
  /** @type {Map<string, Map<string, Exported>>} The exports of each file, keyed by its path. */
  #exports = new Map();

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
    // Add the `export *` names first, because a file's explicit exports override them.
    for (const other of everythingOf) {
      for (const [name, one] of this.exportsOf(other)) found.set(name, one);
    }
    for (const [name, link] of exported) {
      const { declaration, isType } = this.#follow(path, link);
      found.set(name, { declaration, isType: isType || link.isType });
    }
    for (const [name, declaration] of declared) {
      if (!declaration.isExported) continue;
      const isType = declaration.statements.every((statement) => statement.isType);
      found.set(name, { declaration, isType });
    }
    this.#exports.set(path, found);
    return found;
  }

  /**
   * Returns the declarations that a user can see in an editor: the given declarations, and whatever
   * their members refer to. A class is included only if it is exported or a base class.
   * @param {Iterable<Declaration>} declarations
   * @param {ReadonlySet<Declaration>} exported
   * @returns {Set<Declaration>}
   */
  shownWith(declarations, exported) {
    const shown = new Set(declarations);
    // The loop also visits the declarations that it adds to the set.
    for (const { file, statements } of shown) {
      for (const { text, words } of statements) {
        for (const { at, name } of words) {
          const other = this.#find(file, name);
          if (other === undefined) continue;
          const isClass = other.statements.some((one) => CLASS.test(one.text));
          if (!isClass || exported.has(other) || text.endsWith("extends ", at)) shown.add(other);
        }
      }
    }
    return shown;
  }

  /**
   * @param {DeclarationFile} file
   * @param {string} name
   * @returns {Declaration | undefined} The declaration that the name refers to in this file, or
   * undefined for a built-in name.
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
