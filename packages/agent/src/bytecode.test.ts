import { execFileSync } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, expect, it } from "vitest";

const PACKAGE = fileURLToPath(new URL("..", import.meta.url));
const CACHES = `dist/bytecode/${process.version}-${process.arch}`;
let copy: string;

beforeEach(() => {
  copy = mkdtempSync(join(tmpdir(), "hearsay-bytecode-"));
  for (const part of ["bin", "dist", "package.json"]) {
    cpSync(join(PACKAGE, part), join(copy, part), { recursive: true });
  }
});
afterEach(() => rmSync(copy, { recursive: true }));

const run = (...args: string[]) =>
  execFileSync(process.execPath, args, { cwd: copy, encoding: "utf8" });
const help = () => run("bin/hearsay.js", "--help");

function edit(folder: string, change: (bytes: Buffer) => Buffer | string) {
  const name = readdirSync(join(copy, folder)).find((file) => /^program-.{8}\.js/u.test(file))!;
  const file = join(copy, folder, name);
  writeFileSync(file, change(readFileSync(file)));
}

it("V8 accepts the bytecode that the build has stored", () => {
  const program = `
    const report = (name, _, script) => console.log(name, script.cachedDataRejected);
    process.argv = ["node", "hearsay", "members", "--help"];
    require("./bin/bytecode.js").loaderOf(process.cwd() + "/dist", report)("./hearsay.js");`;
  expect(run("-e", program)).toMatch(/^\.\/program-.{8}\.js false$/mu);
});

it("a patch of the source takes effect, even if it keeps the length", () => {
  edit("dist", (bytes) => bytes.toString().replace("Run, watch", "Fly, watch"));
  expect(help()).toContain("Fly, watch");
});

it("a command runs with damaged, truncated, missing or unreadable bytecode", () => {
  const expected = help();
  edit(CACHES, (bytes) => bytes.fill(0xff, bytes.length >> 1, (bytes.length >> 1) + 1000));
  expect(help()).toBe(expected);
  edit(CACHES, (bytes) => bytes.subarray(0, bytes.length - 1000));
  expect(help()).toBe(expected);
  rmSync(join(copy, CACHES), { recursive: true });
  expect(help()).toBe(expected);
  mkdirSync(join(copy, CACHES, "hearsay.js.bin"), { recursive: true });
  expect(help()).toBe(expected);
});

it("a command runs under a loader that supplies its source", () => {
  const hooks = `
    import { readFileSync } from "node:fs";
    export const load = async (url, context, next) => {
      const loaded = await next(url, context);
      return loaded.format === "commonjs" ? { ...loaded, source: readFileSync(new URL(url)) } : loaded;
    };`;
  const loader = `--loader=data:text/javascript,${encodeURIComponent(hooks)}`;
  expect(run("--no-warnings", loader, "bin/hearsay.js", "--help")).toBe(help());
});
