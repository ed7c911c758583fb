/**
 * A real browser, headless.
 */
import { existsSync } from "node:fs";
import { chromium } from "playwright-core";
import type { Browser } from "playwright-core";
import { lacks } from "../../scripts/gate.mjs";

const CHROMIUM = "/usr/bin/chromium";

export const lacksChromium: boolean = lacks(
  existsSync(CHROMIUM) ? undefined : `${CHROMIUM} is not installed (Debian: chromium)`,
);

export function openChromium(): Promise<Browser> {
  const args = ["--no-sandbox", "--disable-gpu"];
  return chromium.launch({ executablePath: CHROMIUM, args });
}
