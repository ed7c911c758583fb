/**
 * Promise: what one instance of a Next.js application revalidates, all revalidate; also one that stood still at that time, and one
 * that was dead and starts again with the pages of its image.
 * @module
 */
import { spawn } from "node:child_process";
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "../../scripts/free-port.mjs";
import { describe, run } from "../programs.mjs";
import { Project } from "./project.mjs";

const APPLICATION = {
  "next.config.mjs": `export default {
  cacheComponents: true,
  cacheHandlers: { default: import.meta.dirname + "/cache-handler.mjs" },
};
`,
  "cache-handler.mjs": `import { createCacheHandler } from "@hearsay/adapters/next";
const { NAME: name, BIND: bind, SEED } = process.env;
export default await createCacheHandler({ name, bind, seeds: SEED ? [SEED] : [] });
`,
  "app/layout.js": `export default function Layout({ children }) {
  return <html><body>{children}</body></html>;
}
`,
  "app/price.js": `import { readFileSync } from "node:fs";
import { cacheLife, cacheTag } from "next/cache";
export async function price() {
  "use cache";
  cacheLife("max");
  cacheTag("price");
  return readFileSync(process.env.PRICE, "utf8");
}
`,
  // Made by the build, and then kept by each instance.
  "app/page.js": `import { price } from "./price";
export default async function Page() {
  return <p>{"price " + (await price())}</p>;
}
`,
  "app/now/route.js": `import { connection } from "next/server";
import { price } from "../price";
export async function GET() {
  await connection();
  return new Response("price " + (await price()));
}
`,
  "app/change/route.js": `import { revalidatePath, revalidateTag } from "next/cache";
export async function POST() {
  revalidateTag("price", { expire: 0 });
  revalidatePath("/");
  return new Response();
}
`,
};

const minutes = 60_000;
/** What a busy machine may need to start an instance, or to tell the others. */
const PATIENCE_MS = 30_000;

/**
 * @param {import("./project.mjs").Job} job
 * @param {import("./project.mjs").Assertions} assertions
 */
export async function checkNext({ folder, library, adapters }, assertions) {
  const project = new Project(folder, assertions);
  const packages = ["next@16.5.3", "react@19.3.1", "react-dom@19.3.1"];
  if (!(await project.install([library.tarball, adapters.tarball, ...packages]))) return;
  for (const [file, text] of Object.entries(APPLICATION)) project.write(file, text);
  project.write("price.txt", "1");
  const price = join(folder, "price.txt");
  const env = { ...process.env, NEXT_TELEMETRY_DISABLED: "1", PRICE: price };
  const [node = "", ...next] = project.tool("next/dist/bin/next");
  const options = { cwd: folder, timeoutMs: 5 * minutes, env };
  const built = await run(node, [...next, "build"], options);
  assertions.that(built.code === 0, "next build", describe(built));
  if (built.code !== 0) return;

  const seed = `127.0.0.1:${await freePort()}`;
  const start = async (/** @type {string} */ name, bind = "127.0.0.1:0") => {
    // Instances on several machines share no folder.
    const cwd = join(folder, "instances", name);
    rmSync(cwd, { recursive: true, force: true });
    for (const part of ["package.json", ".next", ...Object.keys(APPLICATION)]) {
      cpSync(join(folder, part), join(cwd, part), { recursive: true });
    }
    const port = await freePort();
    const args = [...next, "start", "--hostname", "127.0.0.1", "--port", `${port}`];
    const variables = { ...env, NAME: name, BIND: bind, SEED: seed };
    return new Instance(port, spawn(node, args, { cwd, env: variables, stdio: "ignore" }));
  };
  const one = await start("web-1", seed);
  const two = await start("web-2");
  let three = await start("web-3");
  const see = async (/** @type {string} */ claim, /** @type {string} */ wanted, patienceMs = 0) => {
    const seen = await Promise.all([one, two, three].map((it) => it.see(wanted, patienceMs)));
    const isSo = seen.flat().every((text) => text === wanted);
    assertions.that(isSo, claim, `wanted ${wanted}, seen ${JSON.stringify(seen)}`);
  };
  try {
    await see("all instances serve what was built", "price 1", PATIENCE_MS);
    project.write("price.txt", "2");
    await see("they keep it until something is revalidated", "price 1");
    await one.ask("/change", "POST");
    await see("what one instance revalidates, all do", "price 2", PATIENCE_MS);
    two.signal("SIGSTOP");
    project.write("price.txt", "3");
    await one.ask("/change", "POST");
    // Real time: the others take it for dead by then, and a longer pause changes nothing.
    await sleep(12_000);
    two.signal("SIGCONT");
    await see("an instance that stood still learns what it has missed", "price 3", PATIENCE_MS);
    three.signal("SIGKILL");
    project.write("price.txt", "4");
    await two.ask("/change", "POST");
    three = await start("web-3");
    await three.answers();
    await see("an instance knows at its start what others have revalidated", "price 4");
  } finally {
    for (const instance of [one, two, three]) instance.signal("SIGKILL");
  }
}

/** One process of the application. */
class Instance {
  #child;
  #origin;

  /**
   * @param {number} port
   * @param {import("node:child_process").ChildProcess} child
   */
  constructor(port, child) {
    this.#child = child;
    this.#origin = `http://127.0.0.1:${port}`;
  }

  /** @param {NodeJS.Signals} signal */
  signal(signal) {
    this.#child.kill(signal);
  }

  /** @param {string} path */
  async ask(path, method = "GET") {
    const answer = await fetch(this.#origin + path, { method });
    return answer.text();
  }

  /** Resolves when it takes connections; no page is asked for. */
  async answers() {
    await this.#until(async () => (await this.ask("/favicon.ico")) !== "", PATIENCE_MS);
  }

  /**
   * The price on the page of the build, and the one that is asked for now: as soon as both are as wanted, or patience is over.
   * @param {string} wanted
   * @param {number} patienceMs
   */
  async see(wanted, patienceMs) {
    let seen = ["nothing"];
    await this.#until(async () => {
      const [page, now] = await Promise.all([this.ask("/"), this.ask("/now")]);
      seen = [/price \d/u.exec(page)?.[0] ?? "no price", now];
      return seen.every((text) => text === wanted);
    }, patienceMs);
    return seen;
  }

  /**
   * @param {() => Promise<boolean>} isSo
   * @param {number} patienceMs
   */
  async #until(isSo, patienceMs) {
    const end = performance.now() + patienceMs;
    // It may not listen yet.
    while (!(await isSo().catch(() => false)) && performance.now() < end) await sleep(100);
  }
}
