/**
 * Checks what users install. It packs all published packages, inspects the tarballs, and installs
 * the library into an empty project. That project imports every entry point, both at run time and
 * under TypeScript's `nodenext` and `bundler` module resolutions.
 *
 * The check needs a build. Usage: `node checks/packages/tarballs.mjs`.
 * @module
 */
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
import { gzipSync } from "node:zlib";
import { publint } from "publint";
import { formatMessage } from "publint/utils";
import { isNightly } from "../../scripts/gate.mjs";
import { pack } from "./packages.mjs";
import { describe, run } from "../gate/programs.mjs";
import { Assertions, reportFigure } from "../gate/report.mjs";
import { root } from "../rules/sources.mjs";

/**
 * @typedef {import("./packages.mjs").Manifest} Manifest
 * @typedef {import("./packages.mjs").Packed} Packed
 */

const folders = ["packages/hearsay", "packages/lab", "packages/agent", "packages/adapters"];
const minutes = 60_000;
const MAX_PAGE_KB = 150;

/** @param {Assertions} assertions */
async function checkTarballs(assertions) {
  const work = mkdtempSync(join(tmpdir(), "hearsay-tarballs-"));
  try {
    /** @type {Packed[]} */
    const packages = [];
    for (const folder of folders) {
      const packed = await pack(folder, work, assertions);
      if (packed !== null) packages.push(packed);
    }
    for (const packed of packages) await inspect(packed, assertions);
    const pageKb = compressedKb(join(root, "packages/agent/dist/page"));
    assertions.that(
      pageKb > 0 && pageKb <= MAX_PAGE_KB,
      `the agent's page has at most ${MAX_PAGE_KB} KB, compressed`,
      `it has ${pageKb.toFixed(1)} KB`,
    );
    const [library, lab, agent, adapters] = packages;
    if (library === undefined || lab === undefined) return;
    if (agent === undefined || adapters === undefined) return;
    for (const { manifest, tarball, files } of packages) {
      reportFigure(
        `the pack of ${manifest.name}`,
        `${inKb(statSync(tarball).size)}, ${files.length} files`,
      );
    }
    for (const packed of [library, adapters]) {
      const missing = missingSources(packed);
      const claim = `${packed.manifest.name} ships the sources of all its maps`;
      assertions.that(missing.length === 0, claim, missing.join("\n"));
    }
    const versions = [
      lab.manifest.version,
      lab.manifest.dependencies?.["hearsay"],
      agent.manifest.version,
      agent.manifest.optionalDependencies?.["@hearsay/lab"],
      adapters.manifest.version,
      adapters.manifest.peerDependencies?.["hearsay"],
    ];
    assertions.that(
      versions.every((version) => version === library.manifest.version),
      "all packages have one version, and depend on exactly that",
      `library ${library.manifest.version}, the others ${versions.join(", ")}`,
    );
    await consume(join(work, "consumer"), library, assertions);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** @param {Packed} packed */
function missingSources({ folder, files }) {
  return files
    .filter((file) => file.endsWith(".map"))
    .flatMap((map) => {
      /** @type {{ sources: string[] }} */
      const { sources } = JSON.parse(readFileSync(join(root, folder, map), "utf8"));
      return sources.map((source) => posix.join(posix.dirname(map), source));
    })
    .filter((source) => !files.includes(source));
}

const inKb = (/** @type {number} */ bytes) => `${Math.round(bytes / 1000)} kB`;

/**
 * The size of a folder's files when a web server compresses them.
 * @param {string} folder
 * @returns {number}
 */
export function compressedKb(folder) {
  const sizes = readdirSync(folder).map(
    (file) => gzipSync(readFileSync(join(folder, file))).length,
  );
  return sizes.reduce((sum, size) => sum + size, 0) / 1000;
}

/**
 * @param {Packed} packed
 * @param {Assertions} assertions
 */
async function inspect({ manifest, tarball, files }, assertions) {
  const { name } = manifest;
  const misfits = unwanted(files);
  assertions.that(misfits.length === 0, `${name} ships only what users need`, misfits.join("\n"));
  for (const file of ["package.json", "README.md", "LICENSE", "CHANGELOG.md"]) {
    assertions.that(files.includes(file), `${name} ships ${file}`);
  }

  const { buffer, byteOffset, byteLength } = readFileSync(tarball);
  const { messages } = await publint({
    pack: { tarball: buffer.slice(byteOffset, byteOffset + byteLength) },
    strict: true,
  });
  const advice = messages.map((message) => formatMessage(message, manifest) ?? message.code);
  assertions.that(messages.length === 0, `publint finds nothing in ${name}`, advice.join("\n"));

  // A package that provides only a command has no types to resolve.
  if (entryPoints(manifest).length === 0) return;
  const attw = join(root, "node_modules/@arethetypeswrong/cli/dist/index.js");
  // A package without `main` can be found only by resolvers that support `exports`.
  const alone = JSON.stringify(manifest.exports).includes('"require"') ? "node16" : "esm-only";
  const profile = manifest.main === undefined ? alone : "strict";
  const args = [attw, tarball, "--profile", profile, "--no-color", "--no-emoji"];
  // Check only two subpaths, because attw rereads the declarations for each subpath, and the build
  // writes all subpaths in the same way.
  if (name === "hearsay") args.push("--entrypoints", ".", "./kernel");
  // Check one adapter that has the condition `module-sync`, and the only adapter that lacks it.
  if (name === "@hearsay/adapters" && !isNightly)
    args.push("--entrypoints", "./keyv", "./hocuspocus");
  const outcome = await run(process.execPath, args, { cwd: root, timeoutMs: 10 * minutes });
  assertions.that(outcome.code === 0, `the types of ${name} resolve`, describe(outcome));
}

/**
 * Lists the files that do not belong in a tarball, each with the reason.
 * @param {readonly string[]} files
 * @returns {string[]}
 */
export function unwanted(files) {
  return files.flatMap((file) => {
    if (/\.test\.|(?:^|\/)test\//u.test(file)) return [`${file}: a test`];
    if (file.endsWith(".tsbuildinfo")) return [`${file}: the compiler's notes`];
    return [];
  });
}

/**
 * The specifiers a user can import.
 * @param {Manifest} manifest
 * @returns {string[]}
 */
export function entryPoints({ name, exports }) {
  return Object.keys(exports)
    .filter((path) => path !== "./package.json")
    .map((path) => `${name}${path.slice(1)}`);
}

/**
 * @param {string} folder
 * @param {Packed} library
 * @param {Assertions} assertions
 */
async function consume(folder, library, assertions) {
  mkdirSync(folder);
  const write = (/** @type {string} */ file, /** @type {unknown} */ content) =>
    writeFileSync(
      join(folder, file),
      typeof content === "string" ? content : JSON.stringify(content),
    );
  const specifiers = entryPoints(library.manifest);

  write("package.json", { name: "consumer", private: true, type: "module" });
  const install = ["install", "--no-audit", "--no-fund", library.tarball];
  const installed = await run("npm", install, { cwd: folder, timeoutMs: 5 * minutes });
  assertions.that(installed.code === 0, "the library installs", describe(installed));
  if (installed.code !== 0) return;

  for (const specifier of specifiers) {
    write(
      "import.mjs",
      `const names = Object.keys(await import(${JSON.stringify(specifier)}));\n` +
        `if (names.length === 0) throw new Error("it exports nothing");\n`,
    );
    const imported = await run(process.execPath, ["import.mjs"], {
      cwd: folder,
      timeoutMs: 10 * minutes,
    });
    assertions.that(imported.code === 0, `import ${specifier}`, describe(imported));
  }

  /** @type {(names: string[]) => string} */
  const consumer = (names) =>
    names
      .map((name, index) => `import * as entry${index} from ${JSON.stringify(name)};\n`)
      .join("") +
    `export const entries: object[] = [${names.map((_, index) => `entry${index}`).join(", ")}];\n`;
  // A server imports every entry point, and has Node's types.
  write("server.ts", consumer(specifiers));
  // A web page has no Node types, so the entry points for browsers must not need them.
  const hosted = new Set([library.manifest.name, `${library.manifest.name}/node`]);
  write("page.ts", consumer(specifiers.filter((specifier) => !hosted.has(specifier))));
  const strict = { strict: true, noEmit: true, target: "ES2025", skipLibCheck: false };
  const lib = ["ES2025", "ESNext.Disposable"];
  const typeRoots = [join(root, "node_modules", "@types")];
  /** @type {Record<string, object>} */
  const projects = {
    server: { ...strict, lib, module: "nodenext", types: ["node"], typeRoots },
    page: {
      ...strict,
      lib: [...lib, "DOM"],
      module: "esnext",
      moduleResolution: "bundler",
      types: [],
    },
  };
  const compiler = join(root, "node_modules", "typescript", "bin", "tsc");
  for (const [name, compilerOptions] of Object.entries(projects)) {
    write(`tsconfig.${name}.json`, { compilerOptions, files: [`${name}.ts`] });
    const args = [compiler, "-p", `tsconfig.${name}.json`];
    const compiled = await run(process.execPath, args, { cwd: folder, timeoutMs: 10 * minutes });
    assertions.that(compiled.code === 0, `a ${name}'s TypeScript compiles`, describe(compiled));
  }
}

if (import.meta.main) {
  const assertions = new Assertions();
  await checkTarballs(assertions);
  assertions.conclude("tarballs");
}
