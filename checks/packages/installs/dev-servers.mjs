/**
 * Promise: under the latest Vite, `next dev`, tsx and `node --watch`, exactly one node exists after
 * an edit, and it runs only the new code.
 * @module
 */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { TestProcess } from "../../../packages/terminal/src/test/test-process.ts";
import { freePort } from "../../../scripts/free-port.mjs";
import { pack } from "../packages.mjs";
import { Project } from "./project.mjs";

/** How long a server may take to compile and answer. */
const TIMEOUT_MS = 90_000;

const NODES = {
  "createNode()": `import { createNode } from "hearsay";
export const node = createNode();
await node.start();
`,
  "sharedNode()": `import { sharedNode } from "hearsay";
export const node = sharedNode();
`,
};

/** @param {number} version */
const work = (version) => `import { defineTopic } from "hearsay";
import { createCoordinator } from "@hearsay/adapters/node-cron";
import cron from "node-cron";
import { node } from "./node.js";

const version = ${version};
const schema = { "~standard": { version: 1, vendor: "none", validate: (value) => ({ value }) } };
const news = node.topic(defineTopic("news", schema));
const flags = node.map("flags");
news.subscribe(({ value }) => console.log(\`[probe \${value} subscriber \${version}]\`));
flags.watch(({ key }) => console.log(\`[probe \${key} watcher \${version}]\`));
node.handle("version", () => version);
node.single("report", ({ signal }) => {
  const timer = setInterval(() => console.log(\`[job \${version}]\`), 200);
  signal.addEventListener("abort", () => clearInterval(timer));
});
cron.setRunCoordinator(createCoordinator());
cron.schedule("* * * * * *", () => console.log(\`[cron \${version}]\`), { name: "tick", distributed: true });

export async function probe(id) {
  await flags.ready();
  await news.publish(id);
  await flags.set(id, true);
  const handler = await node.requestTo(node.name, "version");
  return \`module \${version}, handler \${handler}, members \${node.members().length}\`;
}
`;

/** @param {string} load An expression that evaluates to the module `lib/work.js`. */
const server = (load) => `import { createServer } from "node:http";
createServer(async (request, response) => {
  try {
    response.end(await (await ${load}).probe(request.url.split("=")[1]));
  } catch (error) {
    response.end(error.stack);
  }
}).listen(process.env.PORT, "127.0.0.1");
`;
const VITE = `import { createServer as createVite } from "vite";
const vite = await createVite({ server: { middlewareMode: true, ws: false }, appType: "custom" });
`;

const FILES = {
  "plain.js": `import * as work from "./lib/work.js";\n${server("work")}`,
  "vite-ssr.js": VITE + server('vite.ssrLoadModule("/lib/work.js")'),
  "vite-runner.js": VITE + server('vite.environments.ssr.runner.import("/lib/work.js")'),
  "app/route.js": `import { probe } from "../lib/work.js";
export const GET = async (request) => new Response(await probe(request.url.split("=")[1]));
`,
};

/**
 * @param {import("./project.mjs").Job} job
 * @param {import("./project.mjs").Assertions} assertions
 */
export async function checkDevServers({ folder, library }, assertions) {
  const adapters = await pack("packages/adapters", folder, assertions);
  if (adapters === null) return;
  const project = new Project(join(folder, "project"), assertions, { type: "module" });
  const tools = ["vite", "next", "react", "react-dom", "tsx", "node-cron"];
  const packages = [library.tarball, adapters.tarball, ...tools.map((name) => `${name}@latest`)];
  if (await project.install(packages)) await editUnderEachServer(project, assertions);
}

/**
 * @param {Project} project
 * @param {import("./project.mjs").Assertions} assertions
 */
export async function editUnderEachServer(project, assertions) {
  for (const [file, text] of Object.entries(FILES)) project.write(file, text);
  const next = project.tool("next/dist/bin/next", "dev", "--hostname", "127.0.0.1");
  const servers = {
    "Vite's ssrLoadModule": [process.execPath, "vite-ssr.js"],
    "Vite's module runner": [process.execPath, "vite-runner.js"],
    "next dev": next,
    "next dev --webpack": [...next, "--webpack"],
    "tsx watch": project.tool("tsx/dist/cli.mjs", "watch", "plain.js"),
    "node --watch": [process.execPath, "--watch", "plain.js"],
  };
  for (const [name, line] of Object.entries(servers)) {
    for (const [call, node] of Object.entries(NODES)) {
      project.write("lib/node.js", node);
      project.write("lib/work.js", work(1));
      const running = new DevServer(line, project.folder, await freePort());
      /** @type {(version: number, when: string) => Promise<void>} */
      const expectVersion = async (version, when) => {
        const problem = await running.problemWith(version);
        const claim = `${name} with ${call} has one node and only the current code ${when}`;
        assertions.that(problem === undefined, claim, `${problem}\n${running.output.slice(-3000)}`);
      };
      try {
        await expectVersion(1, "at its start");
        project.write("lib/work.js", work(2));
        await expectVersion(2, "after an edit of the jobs");
        project.write("lib/node.js", `${node}export const edited = true;\n`);
        project.write("lib/work.js", work(3));
        await expectVersion(3, "after an edit of the node's module");
      } finally {
        await running.stop();
      }
    }
  }
}

class DevServer extends TestProcess {
  #port;
  #probes = 0;

  /**
   * @param {readonly string[]} line
   * @param {string} cwd
   * @param {number} port
   */
  constructor(line, cwd, port) {
    const env = { PATH: process.env["PATH"], PORT: `${port}`, NEXT_TELEMETRY_DISABLED: "1" };
    super(line, { cwd, env, detached: true });
    this.#port = port;
  }

  /**
   * @param {number} version
   * @returns {Promise<string | undefined>}
   */
  async problemWith(version) {
    const expected = `module ${version}, handler ${version}, members 1`;
    let answer = "";
    // Two edits may cause two reloads, so check the response again after the jobs have next run.
    for (let round = 0; round < 2; round++) {
      if (!(await until(async () => (answer = await this.#probe()) === expected))) return answer;
      if (!(await this.#runs(version))) return "the job or the cron task does not run";
    }
    const from = this.output.length;
    answer = await this.#probe();
    await this.#runs(version);
    const said = this.output.slice(from);
    const calls = said.match(new RegExp(`(?<=\\[probe p${this.#probes} ).*(?=\\])`, "gu")) ?? [];
    const heard = calls.toSorted().join(", ");
    if (answer !== expected) return answer;
    if (heard !== `subscriber ${version}, watcher ${version}`) return `these were called: ${heard}`;
    const old = new RegExp(`\\[(?:job|cron) (?!${version})\\d\\]`, "u");
    return (old.exec(said) ?? /HearsayWarning.*/u.exec(this.output))?.[0];
  }

  /** @param {number} version */
  #runs(version) {
    const from = this.output.length;
    const lines = [`[job ${version}]`, `[cron ${version}]`];
    return until(async () => lines.every((line) => this.output.includes(line, from)));
  }

  async #probe() {
    const url = `http://127.0.0.1:${this.#port}/?id=p${++this.#probes}`;
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    return fetch(url, { signal })
      .then((response) => response.text())
      .catch(String);
  }
}

/** @param {() => Promise<boolean>} holds */
async function until(holds) {
  for (const end = Date.now() + TIMEOUT_MS; Date.now() < end;) {
    if (await holds()) return true;
    // Real time: the pause between two attempts.
    await sleep(100);
  }
  return false;
}
