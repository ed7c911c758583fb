/** An install from git gets the root package under the name of each published package. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { manifestOf } from "../packages.mjs";
import { root } from "../../rules/sources.mjs";

const { exports, bin, files } = manifestOf(root);

test("a git address without a name installs as hearsay", () => {
  expect(manifestOf(root).name).toBe("hearsay");
});

test.each(["hearsay", "adapters", "agent"])("the root exports the files of packages/%s", (name) => {
  const folder = `packages/${name}`;
  const { "./package.json": _, ...subpaths } = manifestOf(join(root, folder)).exports;
  for (const [subpath, target] of Object.entries(subpaths)) {
    const fromRoot =
      subpath in exports
        ? JSON.stringify(exports[subpath])
        : JSON.stringify(exports["./*"]).replaceAll("*", subpath.slice(2));
    expect(fromRoot, subpath).toBe(JSON.stringify(target).replaceAll('"./', `"./${folder}/`));
  }
});

test.each(["hearsay", "agent"])("the root has the command of packages/%s", (name) => {
  const folder = `packages/${name}`;
  const commands = Object.entries(manifestOf(join(root, folder)).bin ?? {});
  expect(commands).toHaveLength(1);
  for (const [command, file] of commands) expect(bin?.[command]).toBe(`${folder}/${file}`);
  expect(files).toContain(`${folder}/bin`);
});
