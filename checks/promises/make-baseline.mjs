/**
 * Replaces the baseline by that of a new release. README.md in this folder explains how to run it.
 * @module
 */
import { cpSync, mkdirSync, mkdtempSync, readdirSync } from "node:fs";
import { renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { publishedFolders } from "../packages/packages.mjs";
import { baselineFolder, commandOf, installOld, must } from "./baseline.mjs";
import { readCommandLine } from "./commands.mjs";
import { readHttp } from "./http.mjs";
import { writeManual } from "./manual.mjs";

/**
 * Writes the packages as they were published, but without source maps, which make up two thirds of
 * their size.
 * @param {string} checkout
 * @param {string} folder
 * @param {string} work
 */
async function writePackages(checkout, folder, work) {
  mkdirSync(folder);
  const pack = ["pack", "--silent", "--ignore-scripts", "--pack-destination"];
  for (const [index, name] of publishedFolders(checkout).entries()) {
    const tarball = await must("npm", [...pack, work], join(checkout, name));
    const unpacked = join(work, `unpacked-${index}`);
    mkdirSync(unpacked);
    await must("tar", ["-xzf", tarball, "-C", unpacked, "--strip-components", "1"], work);
    for (const path of readdirSync(unpacked, { recursive: true, encoding: "utf8" })) {
      if (path.endsWith(".map")) rmSync(join(unpacked, path));
    }
    const packed = await must("npm", [...pack, folder], unpacked);
    renameSync(join(folder, packed), join(folder, packed.replace(/-\d+\.\d+\..*$/u, ".tgz")));
  }
}

/**
 * @param {string} checkout A checkout of the release that has been built.
 * @param {string} version
 * @param {string} work A folder for temporary files.
 */
async function replaceBaseline(checkout, version, work) {
  const draft = join(work, "baseline");
  mkdirSync(draft);
  /** @type {(file: string, content: unknown) => void} */
  const write = (file, content) =>
    writeFileSync(join(draft, file), `${JSON.stringify(content, null, 1)}\n`);
  await writePackages(checkout, join(draft, "packages"), work);
  await writeManual(checkout, draft);
  const project = await installOld(join(work, "project"), join(draft, "packages"));
  const shown = await must(process.execPath, ["checks/rules/api.mjs", "--shown"], checkout);
  write("names.json", JSON.parse(shown));
  write("commands.json", await readCommandLine(commandOf(project)));
  write("http.json", await readHttp(project));
  write("release.json", { version, commit: await must("git", ["rev-parse", "HEAD"], checkout) });

  // Change the repository only at the end, so that a failed run can be repeated.
  rmSync(baselineFolder, { recursive: true });
  cpSync(draft, baselineFolder, { recursive: true });
}

const [source, release = "", ...rest] = process.argv.slice(2);
if (source === undefined || !/^\d+(?:\.\d+){1,2}$/u.test(release) || rest.length > 0) {
  throw new Error("usage: node make-baseline.mjs CHECKOUT VERSION, with a version such as 1.2");
}
const scratch = mkdtempSync(join(tmpdir(), "hearsay-baseline-"));
try {
  await replaceBaseline(resolve(source), release, scratch);
  process.stdout.write(`the baseline of ${release} is written\n`);
} finally {
  rmSync(scratch, { recursive: true });
}
