/** The playground in a real browser, where the production code runs in a worker. */
import { spawn, spawnSync } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { createRequire } from "node:module";
import { until } from "@hearsay/terminal/test/processes";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { isNightly, sized } from "../scripts/gate.mjs";
import { lacksChromium, openChromium, openPage } from "./test/chromium.ts";

const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const SERVER = fileURLToPath(new URL("../scripts/playground.mjs", import.meta.url));
const HEARSAY = fileURLToPath(new URL("../packages/agent/bin/hearsay.js", import.meta.url));

describe.skipIf(lacksChromium)("the playground", () => {
  let server: ChildProcess;
  let browser: Browser;
  let url = "";

  beforeAll(async () => {
    server = spawn(process.execPath, [SERVER], { stdio: ["ignore", "pipe", "inherit"] });
    const [line] = (await once(server.stdout as NodeJS.ReadableStream, "data")) as [Buffer];
    url = /http:\S+/.exec(line.toString())?.[0] ?? "";
    browser = await openChromium();
  });

  afterAll(async () => {
    await browser.close();
    server.kill();
  });

  async function open(hash = "", width = 1280): Promise<Page> {
    const page = await openPage(browser, {
      viewport: { width, height: 800 },
      reducedMotion: "reduce",
    });
    // A page that a failed test leaves open would keep computing.
    onTestFinished(() => page.close());
    await page.goto(url + hash);
    return page;
  }

  // It computes every story of the tour again, as `tour.slow.test.ts` does without a browser.
  it.runIf(isNightly)("leads from the first frame of the tour to the last, and back", async () => {
    const page = await open();
    const titles: string[] = [];
    const title = page.locator("h1");
    while ((await title.innerText()) !== "Try it yourself.") {
      const shown = await title.innerText();
      titles.push(shown);
      await page.getByRole("button", { name: /^Next/ }).click();
      await until(async () => expect(await title.innerText()).not.toBe(shown));
    }
    expect(titles).toHaveLength(41);
    expect(titles[3]).toMatch(/suspects n4/);
    expect(titles[19]).toMatch(/among 5 nodes and among 500/);
    expect(titles.at(-1)).toMatch(/every node has the average: 200\.5/);
    await page.getByRole("button", { name: "A crash" }).click();
    await page.getByRole("button", { name: "Next", exact: true }).click();
    await page.getByRole("button", { name: "Back" }).click();
    await until(async () => expect(await page.locator("h1").innerText()).toBe(titles[0]));
  });

  it.each([
    [
      "cluster a b c d preset=local seed=3\nloss 20%\nrun 1s\nkill b\nrun 20s",
      "20000",
      /20\.0 s · \d+ packets/,
      "declares b dead",
    ],
    [
      "crowd 30 plumtree seed=3\npublish n1\nrun 9 rounds\nkill n2\npublish n1\nrun 30 rounds",
      "39",
      /round 39 · \d+ messages/,
      "29 of 29 reached",
    ],
  ])(
    "shows the same by the same link, and saves what hearsay sim runs to the same end: %j",
    async (story, at, time, said) => {
      const hash = `#${new URLSearchParams({ at, story })}`;
      const seen: string[] = [];
      for (let i = 0; i < 2; i++) {
        const page = await open(hash);
        await page.getByText(time).waitFor();
        seen.push(await page.locator("main").innerText());
        if (i === 1) {
          const download = page.waitForEvent("download");
          await page.getByRole("button", { name: "Save as a file" }).click();
          const file = await (await download).path();
          expect(readFileSync(file, "utf8")).toContain(said);
          const { status } = spawnSync(process.execPath, [HEARSAY, "sim", "run", file]);
          expect(status).toBe(0);
        }
        await page.close();
      }
      expect(seen[1]).toBe(seen[0]);
    },
  );

  it("does something to a node at the present time, and explains it among many", async () => {
    const page = await open("#free");
    await page.getByRole("slider").fill("4000");
    await page.locator('[data-node="n3"]').click();
    await page.getByRole("button", { name: "Kill", exact: true }).click();
    const text = page.getByRole("textbox");
    await until(async () => expect(await text.inputValue()).toMatch(/run 4s\nkill n3\nrun 16s$/));
    await until(async () => expect(await page.getByTitle("n1 sees n3 dead").count()).toBe(1));
    // Earlier commands come before the later ones.
    await page.getByRole("slider").fill("2000");
    await page.getByRole("button", { name: "Pause", exact: true }).click();
    await until(async () => expect(await text.inputValue()).toMatch(/pause n3\nrun 2s\nkill n3/));
    const nodes = page.getByRole("spinbutton", { name: "Nodes" });
    await nodes.fill("120");
    await nodes.press("Tab");
    await page.getByText("What the others think of n3").waitFor();
    await page.getByRole("slider").fill("20000");
    await page.getByText(/^Of 119 nodes: .*119 dead/u).waitFor();
    await page.getByText(/^n3 has been dead/u).waitFor();
    await page.getByRole("button", { name: "Rumor", exact: true }).click();
    await page.locator('[data-node="n7"]').click();
    await page.getByRole("slider").fill("0");
    await page.getByText("It has not received the latest update.").waitFor();
  });

  it("slows a node's line and restores it, with the keyboard alone", async () => {
    const page = await open("#free");
    await page.getByRole("slider").fill("4000");
    await page.getByRole("button", { name: "Drop what it sends" }).focus();
    await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    const picture = page.getByRole("img", { name: /has a slow line/ });
    await picture.getByText("slow line").waitFor();
    const text = page.getByRole("textbox");
    expect(await text.inputValue()).toMatch(/run 4s\nline n\d+ 1kbit\n/);
    expect(await page.locator(":focus").innerText()).toBe("Restore its line");
    await page.keyboard.press("Space");
    await picture.waitFor({ state: "detached" });
    expect(await text.inputValue()).toMatch(/line n\d+ off/);
  });

  it("opens a file, and a link in the same tab", async () => {
    const page = await open("#free");
    const story = "crowd 30 plumtree seed=3\npublish n1\nrun 9 rounds";
    const file = { name: "a.scenario", mimeType: "text/plain", buffer: Buffer.from(story) };
    await page.locator('input[type="file"]').setInputFiles(file);
    await page.locator(".tree").waitFor();
    expect(await page.getByRole("textbox").inputValue()).toBe(story);
    await page.goto(`${url}#crash/3`);
    await page.getByRole("heading", { name: /asks others to try/ }).waitFor();
  });

  it("has a title and a way home, and names the axes of its charts", async () => {
    const page = await open("#crash/3");
    const header = page.getByRole("banner");
    expect(await header.innerText()).toContain("hearsay playground");
    expect(await header.getByRole("link", { name: "Home" }).getAttribute("href")).toBe("../");
    const chart = page.locator(".chart");
    expect(await chart.innerText()).toMatch(/packets per \d+ ms[^]*\b0\b[^]*time in seconds/u);
    await page.getByRole("button", { name: "Try it yourself" }).click();
    await page.getByRole("button", { name: "Rumor", exact: true }).click();
    await chart.getByText("time in rounds").waitFor();
    expect(await chart.locator(".unit").allInnerTexts()).toEqual(["nodes", "messages per round"]);
  });

  it("says what is wrong with a story", async () => {
    const page = await open(`#${new URLSearchParams({ story: "cluster a b\nexplode a" })}`);
    await page.getByRole("alert").getByText("explode").waitFor();
    // This works while another scenario plays, and the address has the new one at once.
    await page.getByRole("button", { name: "Average", exact: true }).click();
    await page.getByText(/round \d+ · \d+ messages/).waitFor();
    await page.getByRole("textbox").fill("crowd 9 moon");
    await page.getByRole("button", { name: "Run", exact: true }).click();
    await page.getByRole("alert").getByText("moon").waitFor();
    await page.reload();
    await page.getByRole("alert").getByText("moon").waitFor();
  });

  it.each(
    [
      ["#crash/4", ".views"],
      ["#free", ".settings"],
      ["#tree/5", ".tree"],
      ["#rumor/2", ".choices"],
      ["#load/1", ".bar"],
    ].slice(0, sized(2, 5)) as [string, string][],
  )("fits a phone, and has nothing serious for those who cannot see it: %s", async (hash, part) => {
    const page = await open(hash, 360);
    await page.locator(part).first().waitFor();
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
    await page.evaluate(AXE);
    const found = await page.evaluate(
      "axe.run().then(({ violations }) => violations.filter(({ impact }) => impact === 'serious' || impact === 'critical').map(({ id }) => id))",
    );
    expect(found).toEqual([]);
  });
});
