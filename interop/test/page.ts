/** A page in a real browser that imports the built library without a bundler. */
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import type { Browser, Page } from "playwright-core";
import { openChromium } from "./chromium.ts";

const library = fileURLToPath(new URL("../../packages/hearsay/dist/", import.meta.url));
const here = fileURLToPath(new URL("./", import.meta.url));

/** Subpaths that a page may import: all but `hearsay/node`. */
const ROOMS = ["kernel", "codec", "membership", "messaging", "overlay", "broadcast", "sim"];

export class BrowserPage {
  readonly page: Page;
  readonly #server: Server;
  readonly #browser: Browser;

  private constructor(server: Server, browser: Browser, page: Page) {
    this.#server = server;
    this.#browser = browser;
    this.page = page;
  }

  static async open(): Promise<BrowserPage> {
    const imports = Object.fromEntries(
      ROOMS.map((room) => [`hearsay/${room}`, `/library/${room}.js`]),
    );
    const html = `<script type="importmap">${JSON.stringify({ imports })}</script>
      <script type="module">import * as story from "/test/story.mjs"; globalThis.story = story;</script>`;
    const server = createServer(({ url = "/" }, response) => {
      void fileOf(url).then(
        (file) => response.setHeader("content-type", "text/javascript").end(file),
        () => response.setHeader("content-type", "text/html").end(html),
      );
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const { port } = server.address() as AddressInfo;
    const browser = await openChromium();
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${port}/`);
    await page.waitForFunction("globalThis.story !== undefined");
    return new BrowserPage(server, browser, page);
  }

  async close(): Promise<void> {
    await this.#browser.close();
    this.#server.close();
    this.#server.closeAllConnections();
  }
}

/**
 * Serves the library at `/library/…` and the files beside this one at `/test/…`, and nothing else.
 */
async function fileOf(url: string): Promise<Buffer> {
  const [, room, path] = /^\/(library|test)\/((?:[\w-]+\/)*[\w-]+\.m?js)$/.exec(url) ?? [];
  if (path === undefined) throw new Error(`no such file: ${url}`);
  return readFile((room === "library" ? library : here) + path);
}
