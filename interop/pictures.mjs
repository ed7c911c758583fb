/**
 * Takes the screenshots for the README. Run it with `npm run build && node interop/pictures.mjs`.
 * It needs Chromium.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";

const root = new URL("../", import.meta.url);
const path = (/** @type {string} */ of) => fileURLToPath(new URL(of, root));
const viewport = { width: 1180, height: 700 };

/** @type {import("node:child_process").ChildProcess[]} */
const children = [];

/**
 * Starts a program, and resolves with the first line of its output.
 * @param {readonly string[]} args
 * @returns {Promise<string>}
 */
async function start(...args) {
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "ignore"] });
  children.push(child);
  const [line] = await once(child.stdout, "data");
  return String(line);
}

const browser = await chromium.launch({
  executablePath: "/usr/bin/chromium",
  args: ["--no-sandbox"],
});
try {
  const page = await browser.newPage({ viewport, reducedMotion: "reduce" });
  const [, playground] = /(http:\S+)/u.exec(await start(path("scripts/playground.mjs"))) ?? [];
  await page.goto(`${playground}#crash/3`);
  await page.locator(".views").waitFor();
  await sleep(500);
  await page.screenshot({ path: path("docs/pictures/playground.png") });

  const first = { address: "", http: "" };
  for (const name of ["web-1", "web-2", "web-3", "web-4", "db-1", "db-2", "worker-1", "worker-2"]) {
    const own = ["--name", name, "--tag", `role=${name.split("-")[0]}`, "--preset", "local"];
    const join = first.address === "" ? [] : ["--join", first.address];
    const free = ["--bind", "127.0.0.1:0", "--http", "127.0.0.1:0", "--ready-json"];
    const line = await start(
      path("packages/agent/bin/hearsay.js"),
      "agent",
      ...own,
      ...free,
      "--secret=false",
      ...join,
    );
    if (first.address === "") Object.assign(first, JSON.parse(line));
  }
  await page.goto(`http://${first.http}/`);
  await page.getByText("All 8 members").first().waitFor();
  await sleep(20_000);
  children.at(-3)?.kill("SIGKILL");
  await page.getByTitle(/^db-2: dead/u).click();
  await page.getByText("start it again").waitFor();
  await page.screenshot({ path: path("docs/pictures/dashboard.png") });
} finally {
  await browser.close();
  for (const child of children) child.kill("SIGKILL");
}
