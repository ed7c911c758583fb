/**
 * Promise: esbuild, vite and webpack bundle the library for Node, and its simulator for a page.
 * esbuild also bundles the dashboard.
 * @module
 */
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pack } from "../packages.mjs";
import { IMPORTED, PRINT } from "./meeting.mjs";
import { Project } from "./project.mjs";

/** A program for a web page, in which each of three simulated members sees three joins. */
const PAGE = `import { Cluster } from "hearsay/sim";
const cluster = new Cluster({ seed: 1 });
cluster.form(["ann", "bob", "cid"]);
cluster.world.run(10_000);
console.log(cluster.world.events.filter(({ event }) => event.type === "join").length, "joins");
`;

const NODE_IMPORT = /\b(?:from|import)\s*\(?\s*["'`]node:|\brequire\(/u;
const WITHOUT_NODE =
  'for (const name of ["process", "Buffer", "setImmediate"]) delete globalThis[name];';

/** A program that prints the HTTP status of each file of the dashboard. */
const DASHBOARD = `import { createHandler } from "@hearsay/agent/handler";
import { createNode } from "hearsay";
const node = createNode();
const handler = createHandler(node);
node.start().then(async () => {
  const statuses = [];
  for (const path of ["", "page/dashboard.js", "page/dashboard.css", "v1/members"]) {
    statuses.push((await handler.fetch(new Request("http://127.0.0.1/" + path))).status);
  }
  console.log(statuses.join(" "));
  await node.close();
});
`;

/** By default, Vite does not include packages in a server's bundle. */
const VITE_CONFIG = `export default ({ isSsrBuild }) => ({
  ssr: { noExternal: true },
  build: { rollupOptions: { input: isSsrBuild ? "server.mjs" : "page.mjs", output: { entryFileNames: "main.mjs" } } },
});
`;

/**
 * @param {import("./project.mjs").Job} job
 * @param {import("./project.mjs").Assertions} assertions
 */
export async function checkBundlers({ folder, library, agent }, assertions) {
  const project = new Project(folder, assertions);
  // The lab is the agent's optional dependency, and is not in any registry before its release.
  const lab = await pack("packages/lab", folder, assertions);
  if (lab === null) return;
  const tools = ["esbuild", "vite", "webpack", "webpack-cli"].map((name) => `${name}@latest`);
  if (!(await project.install([library.tarball, agent.tarball, lab.tarball, ...tools]))) return;
  project.write("server.mjs", IMPORTED + PRINT);
  project.write("dashboard.mjs", DASHBOARD);
  project.write("page.mjs", PAGE);
  project.write("vite.config.mjs", VITE_CONFIG);

  const esbuild = [join(folder, "node_modules", "esbuild", "bin", "esbuild"), "--bundle"];
  const vite = project.tool("vite/bin/vite.js", "build");
  const webpack = project.tool("webpack-cli/bin/cli.js", "--mode=production");
  /** @type {readonly { file: string, line: readonly string[], said: RegExp }[]} */
  const bundles = [
    ...["esm", "cjs"].flatMap((format) =>
      Object.entries({ server: /^hello$/mu, dashboard: /^200 200 200 200$/mu }).map(
        ([name, said]) => {
          const file = `esbuild-${name}-${format}/main.${format === "esm" ? "mjs" : "cjs"}`;
          const line = [...esbuild, `${name}.mjs`, "--platform=node", `--format=${format}`];
          return { file, line: [...line, `--outfile=${file}`], said };
        },
      ),
    ),
    {
      file: "esbuild-page/main.mjs",
      line: [...esbuild, "page.mjs", "--outfile=esbuild-page/main.mjs"],
      said: /^9 joins$/mu,
    },
    {
      file: "vite-server/main.mjs",
      line: [...vite, "--ssr", "--outDir=vite-server"],
      said: /^hello$/mu,
    },
    { file: "vite-page/main.mjs", line: [...vite, "--outDir=vite-page"], said: /^9 joins$/mu },
    {
      file: "webpack-server/main.js",
      line: [...webpack, "--target=node", "--entry=./server.mjs", "--output-path=webpack-server"],
      said: /^hello$/mu,
    },
    {
      file: "webpack-page/main.js",
      line: [...webpack, "--target=web", "--entry=./page.mjs", "--output-path=webpack-page"],
      said: /^9 joins$/mu,
    },
  ];
  // Build one bundle at a time, because vite refuses to run twice concurrently in a project.
  for (const { file, line, said } of bundles) {
    if (!(await project.runs(`a bundler makes ${file}`, line))) continue;
    await project.runs(`${file} runs`, [process.execPath, file], said);
    const made = readdirSync(join(folder, dirname(file)));
    assertions.that(made.length === 1, `${file} is the whole bundle`, made.join(", "));
    if (!file.includes("-page/")) continue;
    const importsNode = NODE_IMPORT.test(readFileSync(join(folder, file), "utf8"));
    assertions.that(!importsNode, `${file} imports nothing of Node`);
    project.write("bare.mjs", `${WITHOUT_NODE}\nawait import("./${file}");`);
    await project.runs(`${file} needs no global of Node`, [process.execPath, "bare.mjs"], said);
  }
}
