/** A browser page and real agents, for the tests of the dashboard. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { Command, until } from "@hearsay/terminal/test/processes";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect } from "vitest";
import { openChromium, openPage } from "./chromium.ts";

const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

export interface Agent {
  readonly name: string;
  readonly address: string;
  readonly http: string;
  readonly command: Command;
}

/** The agents of the current test. A new agent joins the first. */
export const agents: Agent[] = [];
export let page: Page;

/** Opens `page` for the tests of a suite, and kills the agents after each test. */
export function usePage(): void {
  let browser: Browser;

  beforeAll(async () => {
    browser = await openChromium();
    // One for all tests: each new page costs a process.
    page = await openPage(browser);
  });

  afterAll(() => browser.close());

  afterEach(async () => {
    await page.goto("about:blank");
    for (const { command } of agents) command.child.kill("SIGKILL");
    await Promise.all(agents.splice(0).map(({ command }) => command.ended));
  });
}

export async function start(name: string, ...more: string[]): Promise<Agent> {
  const join = agents.slice(0, 1).flatMap(({ address }) => ["--join", address]);
  const own = ["--name", name, "--ready-json"];
  if (!more.includes("--bind")) own.push("--bind", "127.0.0.1:0");
  if (!more.includes("--encrypt")) own.push("--secret", "false");
  const at = more.includes("--http") ? [] : ["--http", "127.0.0.1:0"];
  const command = new Command(["agent", ...own, ...at, ...join, ...more]);
  await command.shows(/\n/);
  const { address, http } = JSON.parse(command.stdout) as Agent;
  const agent = { name, address, http, command };
  agents.push(agent);
  return agent;
}

export async function open(url: string, width = 1280): Promise<void> {
  await page.setViewportSize({ width, height: 800 });
  await page.goto(url);
}

const heading = (): Promise<string> =>
  page
    .locator("h1, .detail")
    .allInnerTexts()
    .then((lines) => lines.join("\n"));

export const says = (pattern: RegExp, boundMs?: number): Promise<void> =>
  until(async () => expect(await heading()).toMatch(pattern), boundMs);

export async function stateOf(agent: Agent, name: string): Promise<string> {
  const response = await fetch(`http://${agent.http}/v1/members/${encodeURIComponent(name)}`);
  return ((await response.json()) as { state: string }).state;
}

export async function seriousFindings(): Promise<string[]> {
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
