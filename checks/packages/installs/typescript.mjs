/**
 * Promise: programs compile with TypeScript 5.4 and later, with every module setting, with and
 * without Node's types, and even when the compiler checks the library's declarations.
 * @module
 */
import { each } from "../../gate/programs.mjs";
import { entryPoints } from "../tarballs.mjs";
import { Project } from "./project.mjs";

/**
 * The TypeScript versions to test: the oldest that is supported, the last that is written in
 * JavaScript, and the one that this repository uses.
 */
const COMPILERS = ["5.4.5", "6.0.3", "7.1.2"];

/** The oldest version that can check the declarations of `@types/node` 26. */
const OLDEST_FOR_NODE = "5.6.3";

/**
 * The module settings that `tsc --init` and the common base configurations use.
 * @type {Readonly<Record<string, object>>}
 */
const MODULES = {
  nodenext: { module: "nodenext", target: "es2022" },
  node16: { module: "node16", target: "es2022" },
  bundler: { module: "esnext", moduleResolution: "bundler", target: "es2022" },
  commonjs: { module: "commonjs", target: "es2016" },
};

/** @type {readonly string[]} */
const NONE = [];
const NODE = ["node"];

/**
 * A program that checks that results are not typed `any`, and that the literal types in a handler's
 * response are not widened.
 */
const TYPED = `
import { createNode, defineRequest } from "hearsay";
const node = createNode({ name: "a", bind: "127.0.0.1:0" });
node.on("join", ({ member }) => {
  const name: string = member.name;
  // @ts-expect-error
  const wrong: number = member.name;
  return [name, wrong];
});
const seat = defineRequest<number, { status: "ok" | "full"; rows: string[] }>("seat");
node.handle(seat, async () => ({ status: "ok", rows: ["A"] }));
// @ts-expect-error
node.handle(seat, async () => ({ status: "gone", rows: [] }));
node.handle("length", (text: string) => text.length);
`;

/**
 * @param {import("./project.mjs").Job} job
 * @param {import("./project.mjs").Assertions} assertions
 */
export async function checkTypeScript({ folder, library }, assertions) {
  const project = new Project(folder, assertions);
  const compilers = [...COMPILERS, OLDEST_FOR_NODE].map(
    (version) => `typescript-${version}@npm:typescript@${version}`,
  );
  if (!(await project.install([library.tarball, "@types/node@26", ...compilers]))) return;
  const imports = entryPoints(library.manifest).map((name, index) => {
    return `import * as entry${index} from "${name}";\n`;
  });
  const entries = imports.map((_, index) => `entry${index}`).join(", ");
  project.write("program.ts", `${imports.join("")}${TYPED}export const entries = [${entries}];\n`);

  // Most programs are compiled without Node's types, because the compiler then finds the most
  // errors in the declarations, and takes half as long.
  const kinds = Object.keys(MODULES);
  const programs = COMPILERS.flatMap((version) =>
    kinds.map((kind) => ({ version, kind, types: NONE, skipLibCheck: false })),
  );
  const [oldest = ""] = COMPILERS;
  programs.push(
    { version: OLDEST_FOR_NODE, kind: "nodenext", types: NODE, skipLibCheck: false },
    ...kinds.map((kind) => ({ version: oldest, kind, types: NODE, skipLibCheck: true })),
  );
  await each(programs, 2, async ({ version, kind, types, skipLibCheck }) => {
    const claim = `TypeScript ${version}, ${kind}, types [${types.join()}], skipLibCheck ${skipLibCheck}`;
    const config = `${claim.replaceAll(/[^\w.]+/gu, "-")}.json`;
    const options = { strict: true, noEmit: true, skipDefaultLibCheck: true, skipLibCheck, types };
    const compilerOptions = { ...options, ...MODULES[kind] };
    project.write(config, JSON.stringify({ compilerOptions, files: ["program.ts"] }));
    const compiler = project.tool(`typescript-${version}/bin/tsc`, "-p", config);
    await project.runs(`${claim}: a program compiles`, compiler);
  });
}
