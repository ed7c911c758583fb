/** The built packages can be debugged, compile strictly, and add little to a small program. */
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, sep } from "node:path";
import { build } from "rolldown";
import { afterAll, expect, test } from "vitest";
import { goToDefinition } from "./installs/editor.mjs";
import { manifestOf, publishedFolders } from "./packages.mjs";
import { run } from "../gate/programs.mjs";
import { root } from "../rules/sources.mjs";
import { entryPoints } from "./tarballs.mjs";

const project = mkdtempSync(join(tmpdir(), "hearsay-build-"));
symlinkSync(join(root, "node_modules"), join(project, "node_modules"), "junction");
afterAll(() => rmSync(project, { recursive: true }));

const node = (...args: string[]) =>
  run(process.execPath, args, { cwd: project, timeoutMs: 120_000 });

function write(name: string, text: string): string {
  writeFileSync(join(project, name), text);
  return join(project, name);
}

test.each(["dist", "dist/cjs"])(
  "a stack trace from %s names a shipped source and its line",
  async (folder) => {
    const program = `import("./node_modules/hearsay/${folder}/index.js").then(({ createNode }) => createNode({ name: 1 }))`;
    const { stderr } = await node("--enable-source-maps", "--eval", program);
    const [, file = "", line] = /\((.*entry.index\.ts):(\d+):\d+\)/u.exec(stderr) ?? [];
    expect(file, stderr).toContain(join("hearsay", "dist", "source"));
    expect(readFileSync(file, "utf8").split("\n")[Number(line) - 1]).toContain("makeProcessNode(");
  },
);

test.each(["hearsay", "adapters", "agent"])(
  "each declaration of packages/%s maps to a shipped source",
  (name) => {
    const folder = join(root, "packages", name, "dist", "types", sep);
    const shipped = join(folder, "..", "source", sep);
    const files = readdirSync(folder, { recursive: true, encoding: "utf8" });
    const sources = files
      .filter((file) => file.endsWith(".d.ts"))
      .map((file) => {
        const map = JSON.parse(readFileSync(`${folder}${file}.map`, "utf8"));
        return join(folder, dirname(file), map.sources[0]);
      });
    expect(sources).not.toEqual([]);
    expect(sources.filter((file) => !file.startsWith(shipped) || !existsSync(file))).toEqual([]);
  },
);

test.each([
  ["method.mts", "topic", 'import { createNode } from "hearsay"; createNode().topic;'],
  ["class.cts", "VirtualCluster", 'import sim = require("hearsay/sim"); sim.VirtualCluster;'],
])("in %s, go-to-definition finds %s in a shipped source", async (name, word, program) => {
  const { file, text } = await goToDefinition(write(name, program), word);
  expect(file).toContain(join("hearsay", "dist", "source"));
  expect(text.slice(0, word.length)).toBe(word);
});

test("the declarations of all packages compile strictly, without skipLibCheck", async () => {
  const names = publishedFolders().flatMap((folder) => entryPoints(manifestOf(join(root, folder))));
  const program = write(
    "all.mts",
    names.map((name, i) => `export * as entry${i} from "${name}";\n`).join(""),
  );
  // The workspace does not install this framework.
  const limiter = join(root, "packages/adapters/src/rate-limit/rate-limiter-flexible.d.ts");
  const flags = "--noEmit --strict --module nodenext --target esnext --types node".split(" ");
  const compiled = await node("node_modules/typescript/bin/tsc", ...flags, program, limiter);
  // moleculer's own declarations do not compile strictly.
  const errors = compiled.stdout.split("\n").filter((line) => /^\S/u.test(line));
  expect(errors.filter((line) => !line.includes("node_modules/moleculer/"))).toEqual([]);
  expect(compiled.stderr).toBe("");
});

test.each([
  ["RumorMongering", "broadcast"],
  ...["GCounter", "PNCounter", "GSet", "ORSet", "LWWMap", "ORMap"].map((name) => [name, "crdt"]),
])("a program with only %s bundles to under 50 KB", async (name, subpath) => {
  const input = write(`${name}.mjs`, `export { ${name} } from "hearsay/${subpath}";`);
  const { output } = await build({ input, output: { minify: true }, write: false });
  expect(output[0].imports).toEqual([]);
  expect(output[0].code.length).toBeLessThan(50_000);
});

test("hearsay/gossip loads only gossip/ and the parts below it", () => {
  const files = new Set([join(root, "packages/hearsay/dist/gossip.js")]);
  const parts = new Set<string>();
  for (const file of files) {
    for (const [, path] of readFileSync(file, "utf8").matchAll(/^import .*"(\.[^"]+)";$/gmu))
      files.add(join(dirname(file), path!));
    const { sources } = JSON.parse(readFileSync(`${file}.map`, "utf8")) as { sources: string[] };
    for (const source of sources) parts.add(/hearsay\/src\/(\w+)\//u.exec(source)?.[1] ?? source);
  }
  expect([...parts].toSorted()).toEqual(["core", "entry", "gossip", "runtime"]);
});

test("the protocols do not import the sockets, so that browsers can load them", () => {
  const protocols = readFileSync(join(root, "packages/hearsay/dist/shared/protocols.js"), "utf8");
  expect(protocols.match(/^import .*"(?:node:.*|\.\/sockets\.js)";$/gmu)).toBeNull();
});
