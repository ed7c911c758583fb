/**
 * The documentation as a site: it builds, and a reader finds things in it without a network. Run it: `node checks/site.mjs`, or
 * `node checks/site.mjs --built` to look at what was built last.
 *
 * Chromium opens pages from a server on loopback; whatever a page wants from another host is a failure. Without Chromium only the
 * build is checked.
 * @module
 */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { extname, join, normalize } from "node:path";
import { chromium } from "playwright-core";
import { lacksProgram } from "../scripts/gate.mjs";
import { Assertions, runsAs } from "./report.mjs";
import { root } from "./sources.mjs";

const TYPES = {
  ".html": "text/html",
  ".js": "text/javascript",
  ".css": "text/css",
  ".json": "application/json",
};

/** @param {string} folder */
async function serve(folder) {
  const server = createServer(({ url = "/" }, response) => {
    const path = normalize(decodeURIComponent(new URL(url, "http://localhost").pathname));
    const file = join(folder, path.endsWith("/") ? `${path}index.html` : path);
    try {
      const type =
        TYPES[/** @type {keyof typeof TYPES} */ (extname(file))] ?? "application/octet-stream";
      const body = readFileSync(file);
      response.writeHead(200, { "Content-Type": type }).end(body);
    } catch {
      response.writeHead(404).end();
    }
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", () => resolve(undefined)));
  const address = server.address();
  if (address === null || typeof address === "string") throw new Error("the server has no port");
  return { server, origin: `http://127.0.0.1:${address.port}` };
}

/**
 * @param {string} executablePath
 * @param {Assertions} assertions
 */
async function read(executablePath, assertions) {
  const { server, origin } = await serve(join(root, "site", "dist"));
  const browser = await chromium.launch({ executablePath });
  try {
    const context = await browser.newContext({ colorScheme: "light" });
    const page = await context.newPage();
    // A busy machine takes long to load a page.
    page.setDefaultTimeout(120_000);
    /** @type {string[]} */
    const troubles = [];
    await page.route("**/*", (route) => {
      const url = route.request().url();
      if (url.startsWith(origin) || url.startsWith("data:")) return route.continue();
      troubles.push(`wants ${url}`);
      return route.abort();
    });
    page.on("pageerror", ({ message }) => troubles.push(message));
    page.on("response", (answer) => {
      if (answer.status() >= 400) troubles.push(`${answer.status()} for ${answer.url()}`);
    });

    await page.goto(`${origin}/`);
    await page.getByRole("link", { name: "Get started" }).first().click();
    await page.getByRole("heading", { name: "Get started", level: 1 }).waitFor();
    assertions.that(true, "the first page leads to the first guide");

    await page.getByRole("button", { name: "Search" }).first().click();
    await page.locator("#localsearch-input").fill("forceLeave");
    await page.locator("#localsearch-list a", { hasText: "forceLeave" }).first().click();
    await page.locator("main").getByText("forceLeave").first().waitFor();
    assertions.that(true, "the search finds a method");

    const background = () => page.evaluate("getComputedStyle(document.body).backgroundColor");
    const light = await background();
    await page.emulateMedia({ colorScheme: "dark" });
    await page.reload();
    const dark = await background();
    assertions.that(
      light !== dark,
      "the site is light and dark, as the system is",
      `${light}, ${dark}`,
    );

    assertions.that(
      troubles.length === 0,
      "nothing fails or comes from elsewhere",
      troubles.join("\n"),
    );
  } finally {
    await browser.close();
    server.close();
  }
}

if (runsAs(import.meta.url)) {
  const assertions = new Assertions();
  if (!process.argv.includes("--built")) {
    const { status } = spawnSync(process.execPath, ["site/build.mjs"], {
      cwd: root,
      stdio: "inherit",
    });
    assertions.that(status === 0, "the site builds");
  }
  if (!lacksProgram("chromium")) {
    const { stdout } = spawnSync("sh", ["-c", "command -v chromium"], { encoding: "utf8" });
    await read(stdout.trim(), assertions);
  }
  assertions.conclude("site");
}
