/**
 * What the dashboard costs an agent that nobody looks at, compared with the same agent without it.
 *
 *     npm run build && node bench/page.mjs [rounds=15]
 *
 * The other agent is bundled from the same sources, without the page and without the history of the last 24 hours,
 * which only the page shows. Both start in turns. The start is CPU time until the agent is up; the memory is resident
 * after some seconds at rest. Linux alone: figures are read from /proc.
 * @module
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { bundleAgent } from "../scripts/bundle/agent.mjs";
import { digits, median, printMachine, spread, table } from "./measure.mjs";

const SETTLING_MS = 6000;
const AGENT = fileURLToPath(new URL("../packages/agent/", import.meta.url));
const BARE = fileURLToPath(new URL("./.without-page/", import.meta.url));

/** By the end of a module's path. */
const REPLACEMENTS = {
  "page/page-routes.js": "export const PAGE_HEADERS = {}; export const pageRoutes = () => [];",
  "http/history-routes.js": "export const historyRoutes = () => [];",
  "http/day-history.js": "export class DayHistory { async fill() {} }",
};
const withoutPage = {
  name: "without-page",
  load: (id) => Object.entries(REPLACEMENTS).find(([end]) => id.endsWith(end))?.[1],
};

const rounds = Number(process.argv[2] ?? 15);
const figures = { with: { ms: [], mb: [] }, without: { ms: [], mb: [] } };
printMachine();
rmSync(BARE, { recursive: true, force: true });
try {
  for (const part of ["bin", "package.json"]) {
    cpSync(`${AGENT}${part}`, `${BARE}${part}`, { recursive: true });
  }
  await bundleAgent({ dist: `${BARE}dist`, plugins: [withoutPage] });
  for (let round = 0; round < rounds; round++) await measure(round);
} finally {
  rmSync(BARE, { recursive: true, force: true });
}
const more = (key) =>
  digits(median(figures.with[key]).median - median(figures.without[key]).median);
table(
  ["an agent", "without the page", "with it", "more", "wanted"],
  [
    ["start, ms of CPU", spread(figures.without.ms), spread(figures.with.ms), more("ms"), "< 10"],
    ["resident, MB", spread(figures.without.mb), spread(figures.with.mb), more("mb"), "< 2"],
  ],
);

async function measure(round) {
  const order = round % 2 === 0 ? ["with", "without"] : ["without", "with"];
  const agents = [];
  for (const variant of order) {
    const child = await start(variant === "with" ? AGENT : BARE);
    figures[variant].ms.push(cpuMs(child.pid));
    agents.push([variant, child]);
  }
  await sleep(SETTLING_MS);
  for (const [variant, child] of agents) {
    figures[variant].mb.push(residentMb(child.pid));
    child.kill("SIGKILL");
    await once(child, "exit");
  }
}

async function start(folder) {
  const flags = ["--bind", "127.0.0.1:0", "--http", "127.0.0.1:0", "--ready-json"];
  const child = spawn(process.execPath, [`${folder}bin/hearsay.js`, "agent", ...flags], {
    stdio: ["ignore", "pipe", "ignore"],
  });
  await once(child.stdout, "data");
  return child;
}

function cpuMs(pid) {
  const tasks = readdirSync(`/proc/${pid}/task`);
  const ns = tasks.map((task) =>
    Number(readFileSync(`/proc/${pid}/task/${task}/schedstat`, "utf8").split(" ")[0]),
  );
  return ns.reduce((sum, value) => sum + value, 0) / 1e6;
}

function residentMb(pid) {
  return Number(/VmRSS:\s+(\d+) kB/u.exec(readFileSync(`/proc/${pid}/status`, "utf8"))[1]) / 1000;
}
