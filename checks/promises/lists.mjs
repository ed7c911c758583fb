/**
 * The cumulative lists of exports, commands and routes. Each entry appears once, under the first
 * version whose baseline had it:
 *
 *     { "hearsay agent": { "options": { "0.1": ["--bind <>"], "0.4": ["--database <>"] } } }
 *
 * A release only adds entries, so a list still contains the aliases that later versions hide.
 * @module
 */
import { readFileSync, writeFileSync } from "node:fs";

/**
 * @typedef {"exports" | "commands" | "http"} ListName
 * @typedef {Record<string, string[]>} ByVersion
 * @typedef {Record<string, Record<string, ByVersion>>} List
 *   The entries of all versions, keyed by subject (such as a module) and then by aspect (such as
 *   its values).
 * @typedef {Record<string, Record<string, string[]>>} Offer
 *   The entries of one version, keyed by subject and then by aspect.
 */

/** A JSON value that is longer than this is split across several lines. */
const LINE_LENGTH = 400;

/** @param {ListName} name */
const fileOf = (name) => new URL(`baselines/${name}.json`, import.meta.url);

/**
 * @param {ListName} name
 * @returns {List}
 */
export function readList(name) {
  return JSON.parse(readFileSync(fileOf(name), "utf8"));
}

/**
 * @param {ListName} name
 * @param {string} version
 * @param {Offer} offer
 */
export function addToList(name, version, offer) {
  writeFileSync(fileOf(name), `${format(extended(readList(name), version, offer), "")}\n`);
}

/**
 * Returns a copy of a list, extended by the entries that are new in a version.
 * @param {List} list
 * @param {string} version
 * @param {Offer} offer
 * @returns {List}
 */
export function extended(list, version, offer) {
  const result = structuredClone(list);
  for (const [subject, aspects] of Object.entries(offer)) {
    const listed = (result[subject] ??= {});
    for (const [aspect, entries] of Object.entries(aspects)) {
      const known = new Set(entriesOf(listed[aspect]));
      const added = [...new Set(entries)].filter((entry) => !known.has(entry));
      if (added.length > 0) ((listed[aspect] ??= {})[version] ??= []).push(...added);
    }
  }
  return result;
}

/**
 * The entries of all versions.
 * @param {ByVersion} [byVersion]
 */
export function entriesOf(byVersion = {}) {
  return Object.values(byVersion).flat();
}

/**
 * Formats entries with their versions, one per line, for a failure message.
 * @param {readonly string[]} entries
 * @param {(ByVersion | undefined)[]} aspects
 */
export function withVersions(entries, ...aspects) {
  const versions = aspects.flatMap((byVersion = {}) => Object.entries(byVersion));
  const lines = entries.map((entry) => {
    const version = versions.find(([, listed]) => listed.includes(entry))?.[0];
    return version === undefined ? entry : `${entry} (since ${version})`;
  });
  return lines.join("\n");
}

/**
 * @param {object | string} value
 * @param {string} indent
 * @returns {string}
 */
function format(value, indent) {
  const line = JSON.stringify(value);
  if (typeof value === "string" || line.length <= LINE_LENGTH) return line;
  const isArray = Array.isArray(value);
  const lines = Object.entries(value).map(([key, inner]) => {
    return `${indent} ${isArray ? "" : `${JSON.stringify(key)}: `}${format(inner, `${indent} `)}`;
  });
  return `${line[0]}\n${lines.join(",\n")}\n${indent}${line.at(-1)}`;
}
