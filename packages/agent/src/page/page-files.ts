/**
 * The dashboard's files, which the build of packages/pages writes into one JSON file.
 *
 * In the published handler, this module is replaced by the contents of that file, so that an
 * application's own bundler includes the dashboard (scripts/bundle/packages.mjs).
 * @module
 */
import { readFileSync } from "node:fs";
import { PACKAGE_FOLDER } from "../package-folder.ts";

export function pageFiles(): Readonly<Record<string, string>> {
  const json = readFileSync(new URL("dist/page/files.json", PACKAGE_FOLDER), "utf8");
  return JSON.parse(json) as Record<string, string>;
}
