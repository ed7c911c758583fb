/**
 * A real browser, headless.
 */
import { existsSync } from "node:fs";
import { chromium } from "playwright-core";
import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import { lacks } from "../../scripts/gate.mjs";

const CHROMIUM = "/usr/bin/chromium";

export const lacksChromium: boolean = lacks(
  existsSync(CHROMIUM) ? undefined : `${CHROMIUM} is not installed (Debian: chromium)`,
);

/** Only a test that fails waits so long. The library's own 30 s are too few for a first page on a busy machine. */
const TIMEOUT_MS = 120_000;

export async function openPage(browser: Browser, options?: BrowserContextOptions): Promise<Page> {
  const page = await browser.newPage(options);
  page.setDefaultTimeout(TIMEOUT_MS);
  return page;
}

export function openChromium(): Promise<Browser> {
  const args = ["--no-sandbox", "--disable-gpu"];
  return chromium.launch({ executablePath: CHROMIUM, args });
}
