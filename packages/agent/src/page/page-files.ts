/**
 * The dashboard's files, which the build of packages/pages writes into one JSON file.
 *
 * The published handler has the contents of that file in place of this module, so that a program's own bundler includes the
 * dashboard (scripts/bundle/packages.mjs).
 * @module
 */
import { readFileSync } from "node:fs";
import { PACKAGE_FOLDER } from "../package-folder.ts";

export function pageFiles(): Readonly<Record<string, string>> {
  const json = readFileSync(new URL("dist/page/files.json", PACKAGE_FOLDER), "utf8");
  return JSON.parse(json) as Record<string, string>;
}
