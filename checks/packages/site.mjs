/**
 * Checks that the documentation site builds, and that a reader can navigate and search it offline.
 * Usage: `node checks/packages/site.mjs`, or `node checks/packages/site.mjs --built` to check the
 * existing build.
 *
 * Chromium loads the pages from a server on loopback, and any request to another host is a failure.
 * Without Chromium, only the build is checked.
 * @module
 */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { createServer } from "node:http";
import { basename, extname, join, normalize, sep } from "node:path";
import { chromium } from "playwright-core";
import { lacksProgram } from "../../scripts/gate.mjs";
import { entryPointsOf, homesOf } from "../rules/api-report.mjs";
import { Assertions } from "../gate/report.mjs";
import { root } from "../rules/sources.mjs";

const DIST = join(root, "site", "dist");

const TYPES = {
  ".html": "text/html",
  ".js": "text/javascript",
  ".css": "text/css",
  ".svg": "image/svg+xml",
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

/** The URL paths of all pages of the site. */
function pagesOfSite() {
  const files = readdirSync(DIST, { recursive: true, encoding: "utf8" });
  return files
    .filter((file) => file.endsWith(".html"))
    .map((file) => `/${file.replaceAll(sep, "/")}`);
}

/** @param {Assertions} assertions */
function checkFiles(assertions) {
  // VitePress checks the links in page content, but not the links in menus and on cards.
  const front = readFileSync(join(DIST, "index.html"), "utf8");
  const links = Array.from(front.matchAll(/href="(?<path>\/[^"#]*)/gu), ([, path = ""]) => path);
  const dead = links.filter((path) => !existsSync(join(DIST, path)));
  assertions.that(
    links.length > 0 && dead.length === 0,
    "the links of the front page lead to pages",
    dead.join("\n"),
  );

  const api = pagesOfSite().filter((path) => path.startsWith("/api/"));
  const homes = [...homesOf(entryPointsOf(root)).values()];
  const wrong = homes.filter(({ specifier, name }) => {
    const folder = `/api/${specifier.replace("@hearsay/", "")}/`;
    const hasPage = api.some((path) => {
      const isOwn = path.startsWith(folder) && path.slice(folder.length).split("/").length === 2;
      return isOwn && basename(path, ".html").replace(/-\d$/u, "") === name;
    });
    return !hasPage;
  });
  assertions.that(
    wrong.length === 0,
    "each public name has a page",
    wrong.map(({ name }) => name).join(" "),
  );
}

/**
 * Checks that no table is too wide. Loading a thousand pages would take minutes, so the body of
 * each page is inserted into a single loaded page instead.
 * @param {import("playwright-core").Page} page
 * @param {Assertions} assertions
 */
async function checkTables(page, assertions) {
  const tooWide = [];
  for (const path of pagesOfSite()) {
    const html = readFileSync(join(DIST, path), "utf8");
    if (!html.includes("<table")) continue;
    const excess = await page.evaluate(`
      document.body.innerHTML = ${JSON.stringify(html.slice(html.indexOf("<body>")))};
      Math.max(...Array.from(document.querySelectorAll("table"), (table) => table.scrollWidth - table.clientWidth))`);
    if (Number(excess) > 0) tooWide.push(`${path}: by ${excess} px`);
  }
  assertions.that(tooWide.length === 0, "each table fits a window of 1,280 px", tooWide.join("\n"));
}

/**
 * Checks the pictures. The browser must be on the front page, and returns to it afterwards.
 * @param {import("playwright-core").Page} page
 * @param {Assertions} assertions
 */
async function checkPictures(page, assertions) {
  const front = page.url();
  const decodeImages = "Promise.all(Array.from(document.images, (image) => image.decode()))";
  await page.evaluate(decodeImages);
  const isInView = await page.evaluate(
    'document.querySelector(".VPHero img").getBoundingClientRect().bottom <= innerHeight',
  );
  assertions.that(isInView === true, "the first screen shows a message that spreads");

  await page.getByRole("link", { name: "How gossip works" }).first().click();
  await page.getByRole("heading", { name: "How gossip works", level: 1 }).waitFor();
  await page.evaluate(decodeImages);
  await page.getByRole("link", { name: "scene #fanout" }).click();
  await page.getByRole("heading", { name: "One of them has a message" }).waitFor();
  assertions.that(true, "the pictures of gossip load, and a link opens its scene");
  await page.goto(front);
}

/**
 * @param {string} executablePath
 * @param {Assertions} assertions
 */
async function read(executablePath, assertions) {
  const { server, origin } = await serve(DIST);
  const browser = await chromium.launch({ executablePath });
  try {
    const context = await browser.newContext({
      colorScheme: "light",
      viewport: { width: 1280, height: 800 },
    });
    const page = await context.newPage();
    // On a busy machine, a page can take a long time to load.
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

    await page.goto(`${origin}/playground/`);
    await page.getByRole("link", { name: "Home" }).click();
    await page.getByRole("heading", { name: "Gossip for TypeScript" }).waitFor();
    assertions.that(true, "the playground leads to the front page");
    await checkPictures(page, assertions);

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

    await checkTables(page, assertions);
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

if (import.meta.main) {
  const assertions = new Assertions();
  if (!process.argv.includes("--built")) {
    const { status } = spawnSync(process.execPath, ["site/build.mjs"], {
      cwd: root,
      stdio: "inherit",
    });
    assertions.that(status === 0, "the site builds");
  }
  checkFiles(assertions);
  if (!lacksProgram("chromium")) {
    const { stdout } = spawnSync("sh", ["-c", "command -v chromium"], { encoding: "utf8" });
    await read(stdout.trim(), assertions);
  }
  assertions.conclude("site");
}
