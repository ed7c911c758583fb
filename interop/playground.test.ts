/** The playground in a real browser, where the production code runs in a worker. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { createRequire } from "node:module";
import { until } from "@hearsay/terminal/test/processes";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import { isNightly, sized } from "../scripts/gate.mjs";
import { lacksChromium, openChromium, openPage } from "./test/chromium.ts";

const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const SERVER = fileURLToPath(new URL("../scripts/playground.mjs", import.meta.url));
const HEARSAY = fileURLToPath(new URL("../packages/agent/bin/hearsay.js", import.meta.url));

const SIX = "cluster n1..n6 preset=local seed=7 latency=20ms";

function linkTo(story: string, at = 0): string {
  return `#${new URLSearchParams({ at: String(at), story })}`;
}

function button(page: Page, name: string): Locator {
  return page.getByRole("button", { name, exact: true });
}

function field(page: Page, name: string): Locator {
  return page.getByRole("spinbutton", { name });
}

async function enter(page: Page, name: string, value: string): Promise<void> {
  await field(page, name).fill(value);
  await field(page, name).press("Enter");
}

async function hasText(page: Page, text: RegExp): Promise<void> {
  await until(async () => expect(await page.getByRole("textbox").inputValue()).toMatch(text));
}

/** Returns the name of the focused control, or `undefined` if the focus is on the body. */
async function focusOf(page: Page): Promise<string | undefined> {
  const [name] = await page
    .locator("main :focus")
    .evaluateAll((all) =>
      all.map((one) => one.ariaLabel ?? (one.closest("label") ?? one).textContent.trim()),
    );
  return name;
}

/** Presses Tab until a control has the focus, as a user without a pointer does. */
async function tabTo(page: Page, name: string, key = "Tab"): Promise<void> {
  for (let presses = 0; (await focusOf(page)) !== name; presses++) {
    expect(presses, `presses of ${key} to reach ${name}`).toBeLessThan(50);
    await page.keyboard.press(key);
  }
}

describe.skipIf(lacksChromium)("the playground", () => {
  let server: TestProcess;
  let browser: Browser;
  let url = "";

  beforeAll(async () => {
    server = new TestProcess([process.execPath, SERVER], { showsErrors: true });
    url = await server.shows(/(http:\S+)\s/u);
    browser = await openChromium();
  });

  afterAll(async () => {
    await browser.close();
    server.kill("SIGTERM");
  });

  async function open(hash = "", width = 1280): Promise<Page> {
    const page = await openPage(browser, {
      viewport: { width, height: 800 },
      reducedMotion: "reduce",
    });
    // A page that a failed test leaves open would keep computing.
    onTestFinished(() => page.close());
    const errors: Error[] = [];
    page.on("pageerror", (error) => errors.push(error));
    onTestFinished(() => expect(errors).toEqual([]));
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
    expect(titles).toHaveLength(47);
    expect(titles[3]).toMatch(/suspects n4/);
    expect(titles[25]).toMatch(/among 5 nodes and among 500/);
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
    await page.getByText(/^Of 119 nodes: .*119 see it dead/u).waitFor();
    await page.getByText(/^n3 has been dead/u).waitFor();
    await page.getByRole("button", { name: "Rumor", exact: true }).click();
    await page.locator('[data-node="n7"]').click();
    await page.getByRole("slider").fill("0");
    await page.getByText("It has not received the latest update.").waitFor();
  });

  it("shows a crash at once, and a lost host after its suspicion", async () => {
    const page = await open("#free");
    for (const [node, action, command] of [
      ["n2", "Kill", /run 4s\nkill n2\n/u],
      ["n5", "Lose its host", /kill n2\nisolate n5\nkill n5\n/u],
    ] as const) {
      await page.getByRole("slider").fill("4000");
      await page.locator(`[data-node="${node}"]`).click();
      await button(page, action).click();
      await hasText(page, command);
    }
    await page.getByRole("slider").fill("5000");
    await page.getByTitle("n1 sees n2 dead").click();
    await page.getByText(/n2 was marked dead: its process crashed/u).waitFor();
    expect(await page.getByTitle("n1 sees n5 alive").count()).toBe(1);
    expect(await page.locator('[data-node="n5"]').textContent()).toContain("lost host");
    await page.getByRole("slider").fill("20000");
    await page.getByTitle("n1 sees n5 dead").click();
    await page.getByText(/n5 was marked dead: (?:suspected by|n\d declared it dead)/u).waitFor();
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

  it("has a title, and names the axes of its charts", async () => {
    const page = await open("#crash/3");
    const header = page.getByRole("banner");
    expect(await header.innerText()).toContain("hearsay playground");
    const chart = page.locator(".chart");
    expect(await chart.innerText()).toMatch(/packets per \d+ ms[^]*\b0\b[^]*time in seconds/u);
    await page.getByRole("button", { name: "Try it yourself" }).click();
    await page.getByRole("button", { name: "Rumor", exact: true }).click();
    await chart.getByText("time in rounds").waitFor();
    expect(await chart.locator(".unit").allInnerTexts()).toEqual(["nodes", "messages per round"]);
  });

  it("links to the home page only if a site surrounds its folder", async () => {
    const page = await open();
    await page.locator(".views").waitFor();
    expect(await page.getByRole("link").count()).toBe(0);
    expect((await page.request.get(`${url}playground/`)).status()).toBe(404);
    await page.route(`${url}playground/*`, async (route) => {
      const response = await route.fetch({ url: route.request().url().replace("playground/", "") });
      await route.fulfill({ response });
    });
    await page.goto(`${url}playground/index.html`);
    expect(await page.getByRole("link", { name: "Home" }).getAttribute("href")).toBe("../");
    await page.locator(".views").waitFor();
  });

  it("keeps a partition when the number of nodes changes, and names the commands that it removes", async () => {
    const page = await open(linkTo(`${SIX}\nrun 2s\nkill n6\nrun 18s`, 1000));
    await button(page, "Partition the network").click();
    await hasText(page, /partition n1\.\.n3 \| n4\.\.n6\n/u);
    await enter(page, "Nodes", "8");
    await hasText(page, /partition n1\.\.n4 \| n5\.\.n8\n/u);
    await page.getByRole("slider").fill("20000");
    await page.getByTitle("n1 sees n8 dead").waitFor();
    await enter(page, "Nodes", "4");
    await hasText(page, /^cluster n1\.\.n4 [^]*partition n1 n2 \| n3 n4\n/u);
    const settings = page.getByRole("group", { name: "Settings" });
    expect(await settings.getByRole("alert").innerText()).toMatch(/^Removed .*kill n6/u);
    expect(await field(page, "Nodes").inputValue()).toBe("4");
  });

  it("runs with a high loss and a long delay, and its fields agree with its buttons", async () => {
    const page = await open(linkTo(`${SIX}\nrun 60s`, 2000));
    await enter(page, "Loss, %", "70");
    await hasText(page, /run 2s\nloss 70%\n/u);
    await enter(page, "Delay, ms", "500");
    await hasText(page, /\nlatency 500ms\n/u);
    const shows = async (loss: string, delay: string): Promise<void> => {
      const fields = [field(page, "Loss, %"), field(page, "Delay, ms")];
      const values = (): Promise<string[]> => Promise.all(fields.map((one) => one.inputValue()));
      await until(async () => expect(await values()).toEqual([loss, delay]));
    };
    await shows("70", "500");
    for (const [name, loss] of [
      ["Lose 30 % of packets", "30"],
      ["Lose none", "0"],
      ["Lose 30 % of packets", "30"],
      ["Heal the network", "0"],
    ] as const) {
      await button(page, name).click();
      await shows(loss, "500");
    }
    await page.getByRole("slider").fill("1000");
    await shows("0", "20");
  });

  it("counts every press of an arrow key, also while an earlier value still runs", async () => {
    const page = await open(linkTo("cluster n1..n60 preset=local seed=7\nrun 20s"));
    await page.getByRole("slider").waitFor();
    await field(page, "Nodes").focus();
    for (let i = 0; i < 4; i++) await page.keyboard.press("ArrowUp");
    await page.keyboard.press("Tab");
    await page.keyboard.press("ArrowUp");
    await hasText(page, /^cluster n1\.\.n64 preset=local seed=8\n/u);
    expect(await field(page, "Nodes").inputValue()).toBe("64");
  });

  it("keeps a value that it cannot use in its field, and says why beside the field", async () => {
    const page = await open(linkTo("crowd 30 plumtree degree=3\npublish n1\nrun 9 rounds"));
    const message = page.getByRole("group", { name: "Settings" }).getByRole("alert");
    for (const [value, reason] of [
      ["5000", "from 10 to 1000"],
      ["", "from 10 to 1000"],
      ["31", "even number"],
    ] as const) {
      await enter(page, "Nodes", value);
      await message.getByText(reason).waitFor();
      expect(await field(page, "Nodes").inputValue()).toBe(value);
    }
    await page.keyboard.press("ArrowUp");
    await hasText(page, /^crowd 32 /u);
    expect(await message.count()).toBe(0);
  });

  it("applies each setting of each crowd", async () => {
    const page = await open("#free");
    for (const [protocol, name, value, text] of [
      ["Rumor", "Useless contacts", "2", /rumor k=2 /u],
      ["Average", "Loss, %", "70", /average .*loss=70%/u],
      ["Plumtree", "Links per node", "6", /plumtree degree=6 /u],
      ["Anti-entropy", "Nodes", "20", /crowd 20 anti-entropy/u],
    ] as const) {
      await button(page, protocol).click();
      await enter(page, name, value);
      await hasText(page, text);
    }
    await page.getByLabel("Direction").selectOption("pull");
    await hasText(page, /direction=pull /u);
    expect(await page.getByLabel("Direction").inputValue()).toBe("pull");
  });

  it("shows a dead node among 100 in red, and says what the other colours mean", async () => {
    const story = "cluster n1..n100 preset=local seed=7\nrun 1s\nkill n1\nrun 19s";
    const page = await open(linkTo(story, 20_000));
    await page.getByText(/^Of 99 nodes: .*99 see it dead/u).waitFor();
    const coloursOf = (selector: string, property: string): Promise<string[]> =>
      page.evaluate(
        `[...new Set([...document.querySelectorAll("${selector}")].map((one) => getComputedStyle(one).${property}))]`,
      );
    const [dead, living] = [
      await coloursOf(".node.dead > circle", "fill"),
      await coloursOf(".node.alive > circle", "fill"),
    ];
    expect(dead).toEqual(await coloursOf("figcaption .is-dead", "backgroundColor"));
    expect(living).toEqual(await coloursOf("figcaption .sees-dead", "backgroundColor"));
    expect(living).not.toEqual(dead);
    await page.getByText("sees n1 dead").waitFor();
  });

  it("keeps the focus on every button of a cluster, from the keyboard alone", async () => {
    const page = await open(linkTo(`${SIX}\nrun 200s`, 1000));
    await page.getByRole("slider").waitFor();
    for (const [name, command, after = name] of [
      ["Kill", /kill n1/u, "Start again"],
      ["Start again", /restart n1/u, "Kill"],
      ["Lose its host", /isolate n1\nkill n1/u],
      ["Start again", /repair n1\nrestart n1/u, "Kill"],
      ["Pause", /pause n1/u, "Resume"],
      ["Resume", /resume n1/u, "Pause"],
      ["Cut off", /isolate n1/u],
      ["Drop what it sends", /cut n1 -> n2\.\.n6/u],
      ["Slow its line to 1 kbit/s", /line n1 1kbit/u, "Restore its line"],
      ["Partition the network", /partition/u],
      ["Heal the network", /repair\nline n1 off/u],
      ["Lose 30 % of packets", /loss 30%/u],
      ["Lose none", /loss 0%/u],
    ] as const) {
      await tabTo(page, name, name === "Start again" ? "Shift+Tab" : "Tab");
      await page.keyboard.press("Enter");
      await hasText(page, command);
      expect(await focusOf(page)).toBe(after);
    }
    for (const [name, key] of [
      ["Run", "Tab"],
      ["Plumtree", "Shift+Tab"],
      ["Membership", "Shift+Tab"],
    ] as const) {
      await tabTo(page, name, key);
      await page.keyboard.press("Enter");
      await page.locator(name === "Plumtree" ? ".tree" : ".ring").waitFor();
      expect(await focusOf(page)).toBe(name);
    }
  });

  it("keeps the focus on a button that cannot act, and says why beside the button", async () => {
    const page = await open(linkTo("crowd 30 rumor k=3 seed=7\npublish n1\nrun 300 rounds", 2));
    const message = page.locator(".actions").getByRole("alert");
    await page.getByRole("slider").waitFor();
    await tabTo(page, "Publish");
    await page.keyboard.press("Enter");
    await message.getByText("still spreading").waitFor();
    await tabTo(page, "Kill");
    await page.keyboard.press("Enter");
    await hasText(page, /run 2 rounds\nkill n1/u);
    await page.keyboard.press("Enter");
    await message.getByText("n1 is dead").waitFor();
    expect(await focusOf(page)).toBe("Kill");
    await page.getByRole("slider").fill("0");
    await message.waitFor({ state: "detached" });
  });

  it("kills a node earlier than the scenario does", async () => {
    const page = await open(linkTo(`${SIX}\nrun 9s\nkill n1\nrun 9s`, 2000));
    await button(page, "Kill").click();
    await hasText(page, /run 2s\nkill n1\nrun 7s\nrun 9s$/u);
    await page.locator(".actions").getByRole("alert").getByText("kill n1").waitFor();
  });

  it("keeps the focus through the tour", async () => {
    const page = await open("#flap/2");
    await page.locator(".views").waitFor();
    await tabTo(page, "Back");
    await page.keyboard.press("Enter");
    await page.waitForURL(/#flap\/1$/u);
    expect(await focusOf(page)).toBe("Back");
    for (const [from, to, focus] of [
      ["#crash/99", "host", "Next"],
      ["#flap/99", "load", "Next chapter"],
      ["#load", "fanout", "Next"],
      ["#average/99", "at=", "Try it yourself."],
    ] as const) {
      const other = await open(from);
      await button(other, "Next chapter").press("Enter");
      await other.waitForURL(new RegExp(`#${to}`, "u"));
      await other.locator("h1").waitFor();
      expect(await focusOf(other)).toBe(focus);
      await other.close();
    }
  });

  it("returns to the first frame when the open chapter is selected again", async () => {
    const page = await open("#crash/3");
    await page.locator(".views").waitFor();
    await button(page, "A crash").click();
    await page.getByText(/^1\.0 s · /u).waitFor();
  });

  it("has one tab stop in its table, and arrow keys between the cells", async () => {
    const story = "cluster n1..n16 preset=local seed=7\nrun 1s\nkill n2\nrun 19s";
    const page = await open(linkTo(story, 20_000));
    await page.locator(".views").waitFor();
    await tabTo(page, "n1 sees n1 alive");
    await page.keyboard.press("ArrowRight");
    await page.keyboard.press("Enter");
    await page.getByText(/^n2 has been dead/u).waitFor();
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("Space");
    await page.getByText("n2 is down, so it has no view").waitFor();
    await page.keyboard.press("Control+End");
    await page.keyboard.press("Tab");
    expect(await page.locator("textarea:focus").count()).toBe(1);
    await page.keyboard.press("Shift+Tab");
    expect(await focusOf(page)).toBe("n16 sees n16 alive");
  });

  it("moves the time from the keyboard, and copies the link of a playing scenario", async () => {
    const page = await open(linkTo(`${SIX}\nrun 2s\nkill n2\nrun 200s`));
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    await page.getByRole("slider").press("ArrowRight");
    await page.getByText(/^0\.1 s · /u).waitFor();
    await button(page, "following step").press("Enter");
    await page.getByText(/^2\.0 s · /u).waitFor();
    await button(page, "previous step").press("Enter");
    await page.getByText(/^0\.0 s · /u).waitFor();
    expect(await focusOf(page)).toBe("previous step");
    await button(page, "Play").press("Enter");
    await page.getByRole("img", { name: /n2 is dead/u }).waitFor();
    await button(page, "copy link").press("Enter");
    await button(page, "link copied").waitFor();
    const link = await page.evaluate<string>("navigator.clipboard.readText()");
    expect(Number(/#at=(\d+)/u.exec(link)?.[1])).toBeGreaterThanOrEqual(2000);
  });

  it("explains an empty scenario, and a scenario in which no time passes", async () => {
    const page = await open(linkTo("cluster a b\nexplode a"));
    await page.getByRole("alert").getByText("explode").waitFor();
    await page.getByRole("textbox").fill("");
    await button(page, "Run").click();
    await page.getByRole("alert").getByText("begin with a cluster").waitFor();
    await button(page, "Save as a file").click();
    await page.getByRole("alert").getByText("has to run first").waitFor();
    await page.getByRole("textbox").fill("cluster a b");
    await button(page, "Run").click();
    await page.getByText("No time passes").waitFor();
    expect(await page.getByRole("alert").count()).toBe(0);
  });

  it("abandons a long run when the user opens something else", async () => {
    const story = `${SIX}\npartition n1..n3 | n4..n6\nrun 200s`;
    const page = await open(linkTo(story));
    await page.getByRole("slider").waitFor();
    const [busy] = page.workers();
    await enter(page, "Nodes", "500");
    await page.getByText("Running the changed scenario").waitFor();
    await Promise.all([busy?.waitForEvent("close"), button(page, "Try it yourself").click()]);
    await until(async () => expect(await field(page, "Nodes").inputValue()).toBe("6"));
    await enter(page, "Nodes", "7");
    await hasText(page, /^cluster n1\.\.n7 /u);
  });

  it("compares the scenarios of a chapter from the keyboard", async () => {
    const page = await open("#rumor/1/9");
    await button(page, "A rumor").click();
    await page.getByRole("radio", { checked: true }).press("ArrowDown");
    await page.waitForURL(/#rumor\/1\/2$/u);
    await page.getByRole("slider").waitFor();
    await until(async () => expect(await page.locator(".choices").innerText()).not.toContain("…"));
    expect(await page.locator(":focus:checked").count()).toBe(1);
  });

  it("does not overwrite text that has not run yet", async () => {
    const page = await open("#free");
    await page.getByRole("textbox").fill(`${SIX}\nrun 5s`);
    await button(page, "Kill").click();
    await page.locator(".actions").getByRole("alert").getByText("Press Run first").waitFor();
    await hasText(page, /run 5s$/u);
    await button(page, "Membership").click();
    await hasText(page, /run 20s$/u);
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
