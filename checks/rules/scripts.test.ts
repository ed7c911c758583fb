/** Each script of package.json installs what it needs, before it uses anything that a fresh clone lacks. */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, delimiter, join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { root } from "../../scripts/bootstrap.mjs";

const { scripts, version, workspaces } = JSON.parse(
  readFileSync(join(root, "package.json"), "utf8"),
) as { scripts: Record<string, string>; version: string; workspaces: string[] };

/** Without arguments, these scripts only print their usage. */
const ARGUMENTS: Record<string, string> = {
  example: "anti-entropy",
  release: `${version} --tagged`,
};

const NOT_COPIED = new Set(["node_modules", "build", "dist", "src", "promises", "frameworks"]);
const clone = mkdtempSync(join(tmpdir(), "hearsay-scripts-"));
afterAll(() => rmSync(clone, { recursive: true }));
const folders = workspaces.filter((pattern) => !pattern.startsWith("!"));
for (const path of ["package.json", "scripts", "site", "examples", ...folders]) {
  const filter = (file: string): boolean => !NOT_COPIED.has(basename(file));
  cpSync(join(root, path), join(clone, path), { recursive: true, filter });
}

const stubs = join(clone, "stubs");
mkdirSync(stubs);
// The install fails, so that the script goes no further. Other commands go to the real npm.
const NPM = `[ "$1" = ci ] && { echo "the install has started"; exit 1; }
exec "$(PATH="\${PATH#*"${stubs}:"}" command -v npm)" "$@"`;
writeFileSync(join(stubs, "npm"), `#!/bin/sh\n${NPM}\n`, { mode: 0o755 });
// The working tree is clean.
writeFileSync(join(stubs, "git"), "#!/bin/sh\n", { mode: 0o755 });

function runScript(line: string): { status: number | null; output: string } {
  const env = { PATH: `${stubs}${delimiter}${process.env["PATH"]}`, npm_command: "run-script" };
  const options = { cwd: clone, env, encoding: "utf8" } as const;
  const { status, stdout, stderr } = spawnSync("sh", ["-c", line], options);
  return { status, output: stdout + stderr };
}

const isWindows = process.platform === "win32";

/** Node.js runs the campaigns from the sources, which have no dependencies. */
const installs = (name: string): boolean => name !== "clean" && !name.startsWith("campaign:");

test.skipIf(isWindows).each(Object.keys(scripts).filter(installs))(
  "in a fresh clone, the script %s starts with an install",
  (name) => {
    const { status, output } = runScript(`${scripts[name]} ${ARGUMENTS[name] ?? ""}`);
    const remedy = 'start the script with "node scripts/ensure.mjs dependencies && "';
    expect(output, remedy).toContain("the install has started");
    expect(status).not.toBe(0);
  },
);

test.skipIf(isWindows)("the script clean needs no install", () => {
  expect(runScript(scripts["clean"] ?? "false")).toEqual({ status: 0, output: "" });
});
