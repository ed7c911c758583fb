/**
 * The agent's page in a real browser, with real agents.
 */
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { createRequire } from "node:module";
import { readFileSync } from "node:fs";
import { Command, until } from "@hearsay/terminal/test/processes";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { promptly } from "../scripts/gate.mjs";
import { lacksChromium, openChromium } from "./test/chromium.ts";
import { SmallAgent } from "./test/small-agent.ts";
import type { SmallMember } from "./test/small-agent.ts";

const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const MARKUP = `<img src=x onerror="document.title='owned'">`;

interface Agent {
  readonly name: string;
  readonly address: string;
  readonly http: string;
  readonly command: Command;
}

describe.skipIf(lacksChromium)("the dashboard", () => {
  const agents: Agent[] = [];
  let browser: Browser;
  let page: Page;

  beforeAll(async () => {
    browser = await openChromium();
  });

  afterAll(() => browser.close());

  afterEach(async () => {
    await page.close();
    for (const { command } of agents) command.child.kill("SIGKILL");
    await Promise.all(agents.splice(0).map(({ command }) => command.ended));
  });

  async function start(name: string, ...more: string[]): Promise<Agent> {
    const join = agents.slice(0, 1).flatMap(({ address }) => ["--join", address]);
    const own = ["--name", name, "--bind", "127.0.0.1:0", "--preset", "local", "--ready-json"];
    const at = more.includes("--http") ? [] : ["--http", "127.0.0.1:0"];
    const command = new Command(["agent", ...own, ...at, ...join, ...more]);
    await command.shows(/\n/);
    const { address, http } = JSON.parse(command.stdout) as Agent;
    const agent = { name, address, http, command };
    agents.push(agent);
    return agent;
  }

  async function open(url: string, width = 1280): Promise<void> {
    page = await browser.newPage({ viewport: { width, height: 800 } });
    await page.goto(url);
  }

  const heading = (): Promise<string> => page.locator("h1").innerText();

  const says = (pattern: RegExp, boundMs = 30_000): Promise<void> =>
    until(async () => expect(await heading()).toMatch(pattern), boundMs);

  async function stateOf(agent: Agent, name: string): Promise<string> {
    const response = await fetch(`http://${agent.http}/v1/members/${encodeURIComponent(name)}`);
    return ((await response.json()) as { state: string }).state;
  }

  async function seriousFindings(): Promise<string[]> {
    await page.evaluate(AXE);
    return page.evaluate(async () => {
      const { axe } = globalThis as unknown as {
        axe: {
          run(): Promise<{
            violations: { id: string; impact: string; nodes: { html: string }[] }[];
          }>;
        };
      };
      const { violations } = await axe.run();
      return violations
        .filter(({ impact }) => impact === "serious" || impact === "critical")
        .map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`);
    });
  }

  it("says within a second that a member has died, once its agent knows", async () => {
    const a = await start("a");
    await start("b");
    const c = await start("c");
    await open(`http://${a.http}/`);
    await says(/^All 3 members are alive\.$/);
    await page.getByRole("button", { name: /^b alive/ }).click();
    await page.getByRole("button", { name: "See the cluster as b does" }).click();
    await says(/^b sees all 3 members alive\.$/);
    await page.getByRole("button", { name: "back to a" }).click();
    await says(/^All 3 members are alive\.$/);
    c.command.child.kill("SIGKILL");
    await until(async () => expect(await stateOf(a, "c")).toBe("dead"));
    await says(/^1 of 3 members is dead: c died \d+ s ago\.$/, promptly(1000));
    expect(await page.title()).toBe("1 of 3 members is dead: c · a");
    await page.getByRole("button", { name: /^c dead/ }).click();
    await page.locator(".story").getByText("Under suspicion").waitFor();
    await page.getByText("start it again").waitFor();
    await page.getByText("The other member that was asked sees the same.").waitFor();
    expect(await seriousFindings()).toEqual([]);
  });

  it("says that its agent does not answer, and finds it again", async () => {
    const a = await start("a");
    await start("b");
    await open(`http://${a.http}/`);
    await says(/^Both members are alive/);
    a.command.child.kill("SIGKILL");
    await says(/^a does not answer\.$/);
    expect(await page.title()).toBe("No answer from a");
    await a.command.ended;
    agents.splice(0, 1);
    await start("a", "--http", a.http);
    await says(/^Both members are alive/);
  });

  it("shows names and tags as text", async () => {
    const a = await start("a");
    await start(MARKUP, "--tag", `role=${MARKUP}`);
    await open(`http://${a.http}/`);
    await says(/^Both members are alive/);
    await page.getByRole("button", { name: MARKUP }).click();
    await page.getByRole("heading", { name: MARKUP }).first().waitFor();
    agents[1]?.command.child.kill("SIGKILL");
    await says(/^1 of 2 members is dead: <img/);
    expect(await page.title()).toBe(`1 of 2 members is dead: ${MARKUP} · a`);
    expect(await page.locator("img").count()).toBe(0);
  });

  it("asks for the token of the API, keeps it for the tab, and puts it in no address", async () => {
    const token = "a-token-of-the-test";
    const a = await start("a", "--http-token", token);
    await open(`http://${a.http}/`);
    await page.getByLabel("Token").fill("another-token-of-the-test");
    await page.getByRole("button", { name: "Open" }).click();
    await page.getByText("does not take this token").waitFor();
    await page.getByLabel("Token").fill(token);
    await page.getByRole("button", { name: "Open" }).click();
    await says(/^a is the only member/);
    await page.reload();
    await says(/^a is the only member/);
    expect(page.url()).toBe(`http://${a.http}/`);
  });

  it("opens by a link of another site, whose scripts read nothing and change nothing", async () => {
    const a = await start("a");
    const site = createServer((_request, response) => {
      response.setHeader("content-type", "text/html");
      response.end(`<a href="http://${a.http}/">the cluster</a>`);
    });
    await new Promise<void>((resolve) => site.listen(0, "127.0.0.1", resolve));
    try {
      await open(`http://127.0.0.1:${(site.address() as AddressInfo).port}/`);
      const outcomes = await page.evaluate(async (agent) => {
        const attempt = async (path: string, init: RequestInit): Promise<string> => {
          const read = fetch(`http://${agent}${path}`, init).then((response) => response.text());
          return read.catch(() => "refused");
        };
        return [await attempt("/v1/members", {}), await attempt("/v1/leave", { method: "POST" })];
      }, a.http);
      expect(outcomes).toEqual(["refused", "refused"]);
      await page.getByRole("link").click();
      await says(/^a is the only member/);
    } finally {
      site.close();
      site.closeAllConnections();
    }
  });

  it("works below a path of a reverse proxy", async () => {
    const a = await start("a");
    const proxy = createServer((incoming, outgoing) => {
      const path = incoming.url?.replace(/^\/gossip\//, "/");
      if (path === incoming.url) return void outgoing.writeHead(404).end();
      const { method } = incoming;
      const [hostname, port] = a.http.split(":");
      const asked = request({ hostname, port, path, method }, (answer) => {
        outgoing.writeHead(answer.statusCode ?? 500, answer.headers);
        answer.pipe(outgoing);
      });
      incoming.pipe(asked.on("error", () => outgoing.destroy()));
    });
    await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
    try {
      await open(`http://127.0.0.1:${(proxy.address() as AddressInfo).port}/gossip/`);
      await says(/^a is the only member/);
    } finally {
      proxy.close();
      proxy.closeAllConnections();
    }
  });

  it.each([
    [200, 1280],
    [1000, 360],
  ])(
    "shows %i members in a window of %i pixels, and is used by keyboard alone",
    async (count, width) => {
      const members = Array.from({ length: count }, (_, i): SmallMember => {
        return {
          name: `node-${i}`,
          state: i === 7 ? "dead" : "alive",
          tags: { zone: `z${i % 3}` },
        };
      });
      const agent = await SmallAgent.start(members);
      try {
        await open(agent.url, width);
        await says(new RegExp(`^1 of ${count} members is dead: node-7`));
        expect(await page.locator(".squares .tile").count()).toBe(count);
        expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(width);
        expect(await seriousFindings()).toEqual([]);
        // The grouping, the search, and then the first tile, which is a member with a problem.
        for (let i = 0; i < 3; i++) await page.keyboard.press("Tab");
        await page.keyboard.press("ArrowDown");
        await page.keyboard.press("ArrowRight");
        await page.keyboard.press("Enter");
        await page.getByRole("heading", { name: "node-3", exact: true }).waitFor();
        await page.keyboard.press("Escape");
        const focused = await page.evaluate("document.activeElement.getAttribute('aria-label')");
        expect(focused).toMatch(/^node-3 alive/);
        await page.getByRole("searchbox").fill("node-99");
        await page.getByText("node-99", { exact: true }).waitFor();
      } finally {
        agent.close();
      }
    },
  );
});
