/**
 * The command `hearsay` with all it needs but the laboratory, and `@hearsay/agent/handler`.
 * @module
 */
import { spawnSync } from "node:child_process";
import { copyFileSync, existsSync, writeFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { join } from "node:path";
import { cacheFolderOf } from "../../packages/agent/bin/bytecode.js";
import { root } from "../bootstrap.mjs";
import { bundleProgram } from "./program.mjs";

/**
 * Modules that packages load but a command does not need, with their replacements. pino writes its
 * log through the agent, without a thread or a file of its own, and commander starts no programs.
 * pg needs neither its native binding nor Cloudflare's sockets. This avoids a dozen of Node's own modules.
 * @type {Readonly<Record<string, Readonly<Record<string, string>>>>}
 */
const UNUSED = {
  pino: {
    "./transport": "module.exports = undefined",
    "./lib/transport": "module.exports = undefined",
    "sonic-boom": "module.exports = class {}",
    worker_threads: "exports.isMainThread = true",
  },
  pg: { "pg-native": "module.exports = undefined", "pg-cloudflare": "" },
  commander: { "node:child_process": "", "node:process": "module.exports = process" },
};
const PREFIX = "\0unused:";
const withoutUnused = {
  name: "without-unused",
  /** @type {(id: string, importer: string | undefined) => string | undefined} */
  resolveId: (id, importer = "") => {
    const user = Object.keys(UNUSED).find((name) => importer.split(/[\\/]/u).includes(name)) ?? "";
    return UNUSED[user]?.[id] === undefined ? undefined : `${PREFIX}${user} ${id}`;
  },
  /** @type {(id: string) => string | undefined} */
  load: (id) => {
    if (!id.startsWith(PREFIX)) return undefined;
    const [user = "", module = ""] = id.slice(PREFIX.length).split(" ");
    return UNUSED[user]?.[module];
  },
};

/** Stands for the `require` of the dashboard until the chunks are rendered: its file is built later. */
const PAGE_FILES = "HEARSAY_PAGE_FILES";

/**
 * Lets a program's bundler include `@hearsay/agent/handler`. A bundler follows a `require` of a
 * JSON file but no path, and a bundle that is an ES module has no `require` for Node's own modules.
 */
const bundleable = {
  name: "bundleable",
  load: (/** @type {string} */ id) =>
    /page.page-files\.js$/u.test(id) ? `export const pageFiles = () => ${PAGE_FILES};` : undefined,
  renderChunk: (/** @type {string} */ code) =>
    code
      .replaceAll(/(?<![\w$.])require\(("[\w:/]+")\)/gu, (call, quoted) =>
        isBuiltin(JSON.parse(quoted))
          ? `(globalThis.process.getBuiltinModule?.(${quoted}) ?? ${call})`
          : call,
      )
      .replaceAll(PAGE_FILES, 'require("../page/files.json")'),
};

/**
 * A benchmark makes an agent that lacks something.
 * @param {{ dist?: string, plugins?: import("rolldown").Plugin[] }} [changes]
 */
export async function bundleAgent({ plugins = [], ...changes } = {}) {
  await bundleProgram({
    ...changes,
    folder: "packages/agent",
    // Node needs 10 ms to prepare for its first ES module, and more for each file.
    format: "cjs",
    entries: {
      hearsay: "bin.js",
      reaper: "demo/reaper.js",
      guard: "client/guard.js",
      killer: "client/killer.js",
    },
    plugins: [withoutUnused, ...plugins],
    // Each file costs a command as much time as some 20 KB of code.
    groups: [
      { name: "program", test: /agent.build.cli\.js$|terminal.build.printable\.js$/u },
      {
        name: "client",
        test: /agent.build.(?:client.client-of|output.members-table|output.member-filter)\.js$/u,
      },
    ],
  });
  const agent = join(root, "packages", "agent");
  const { dist = join(agent, "dist") } = changes;
  if (!existsSync(cacheFolderOf(dist))) storeBytecode(dist);
  // Its own bundle: chunks that it shared with the command would bring the whole command into a program.
  await bundleProgram({
    folder: "packages/agent",
    format: "cjs",
    entries: { handler: "handler/handler.js" },
    dist: join(dist, "handler"),
    plugins: [bundleable],
  });
  writeFileSync(join(dist, "handler.js"), 'module.exports = require("./handler/handler.js");\n');
  for (const file of ["handler.d.ts", "metric-bridges.d.ts"]) {
    copyFileSync(join(agent, "build", "handler", file), join(dist, file));
  }
}

/** A failure is no error, because a sandbox for builds may lack loopback, and the commands also run without bytecode. */
function storeBytecode(/** @type {string} */ dist) {
  const program = join(root, "scripts", "bundle", "bytecode.cjs");
  const env = { ...process.env, HEARSAY_HTTP_TOKEN: undefined, HEARSAY_HTTP_TOKEN_FILE: undefined };
  const { status, stderr } = spawnSync(process.execPath, [program, dist], {
    env,
    encoding: "utf8",
  });
  if (status !== 0)
    console.warn(`No bytecode was stored, so commands start more slowly: ${stderr}`);
}
