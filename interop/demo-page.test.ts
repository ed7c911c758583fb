/**
 * The page of `hearsay demo` in a real browser: its buttons act on real processes.
 */
import { Command, until, watchDemo } from "@hearsay/terminal/test/processes";
import { describe, expect, it } from "vitest";
import { lacksChromium, openChromium, openPage } from "./test/chromium.ts";

describe.skipIf(lacksChromium)("the page of the demo", () => {
  it("cuts the network, heals it, pauses and kills, and the demo goes on while it is open", async () => {
    const browser = await openChromium();
    const demo = new Command(["demo", "--nodes", "4"]);
    try {
      // Without a watcher the demo ends after its story, which can be before the browser has loaded the page.
      const watcher = await watchDemo(demo);
      await demo.shows(/The demo has finished/);
      const page = await openPage(browser);
      await page.goto(watcher.url);
      const says = (pattern: RegExp): Promise<void> =>
        until(async () => expect(await page.locator("header").innerText()).toMatch(pattern));
      const press = (name: string): Promise<void> =>
        page.getByRole("button", { name, exact: true }).press("Enter");
      const hasFocus = (name: string): Promise<void> =>
        page.locator("button:focus", { hasText: name }).waitFor();
      await press("Add a node");
      await press("Add a node");
      await until(async () => expect(await page.getByTitle(/: alive/).count()).toBe(4));
      await watcher.close();
      await press("Partition the network");
      await until(async () => expect(await page.getByTitle(/: dead/).count()).toBe(3));
      await press("Heal the partition");
      await until(async () => expect(await page.getByTitle(/: alive/).count()).toBe(4));
      await page.getByTitle(/^n6: alive/).click();
      await press("Pause");
      await until(async () =>
        expect(await page.getByTitle(/^n6: (?:suspect|dead)/).count()).toBe(1),
      );
      await hasFocus("Resume");
      await press("Resume");
      await until(async () => expect(await page.getByTitle(/^n6: alive/).count()).toBe(1));
      await press("Kill");
      await says(/2 of \d members are dead\s+n6 and \S+ died/);
      await hasFocus("Start again");
      await press("Start again");
      await says(/1 of \d members is dead/);
      expect(await page.evaluate("document.activeElement.closest('.story') !== null")).toBe(true);
      // The page moves to another agent when its own is paused, and stays there.
      const observer = await page.getByLabel("Seen by").inputValue();
      await page.getByRole("button", { name: observer, exact: true }).press("Enter");
      await page.getByRole("heading", { name: observer, exact: true }).waitFor();
      await press("Pause");
      const byAnother = new RegExp(`Live, as seen by (?!${observer})`);
      await says(byAnother);
      await page.getByTitle(new RegExp(`^${observer}: (?:suspect|dead)`)).waitFor();
      await press("Resume");
      await page.getByTitle(new RegExp(`^${observer}: alive`)).waitFor();
      await says(byAnother);
      await page.close();
      expect((await demo.ended).status).toBe(0);
    } finally {
      await browser.close();
      demo.child.kill("SIGTERM");
      await demo.ended;
    }
  });
});
