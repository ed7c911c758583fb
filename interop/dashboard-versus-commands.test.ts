/**
 * The dashboard follows the commands within seconds, or says that its view is stale.
 */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createHandler } from "@hearsay/agent/handler";
import { Command, until } from "@hearsay/terminal/test/processes";
import { createNode } from "hearsay";
import type { Browser, Page } from "playwright-core";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { SyntheticMember } from "../packages/agent/src/test/synthetic-members.ts";
import { LOOPBACK, promptly } from "../scripts/gate.mjs";
import { lacksChromium, openPage } from "./test/chromium.ts";
import { open, page, says, seriousFindings, start, usePage } from "./test/dashboard-page.ts";
import type { Agent } from "./test/dashboard-page.ts";

/**
 * Two polls of the page. On a busy machine, the bound is still below the 15 s after which an idle
 * event stream would show a sign of life.
 */
const SOON_MS = promptly(6000, 14_000);
/** The time for an examination of 64 members. It is below the pause between two of them. */
const EXAMINED_MS = 25_000;
const HOUR_MS = 3_600_000;

async function run({ http }: Pick<Agent, "http">, ...words: string[]): Promise<string> {
  const command = new Command([...words, "--http", http]);
  await command.ended;
  return command.stdout;
}

function prints(agent: Agent, word: string, pattern: RegExp): Promise<void> {
  return until(async () => expect(await run(agent, word)).toMatch(pattern));
}

function shows(selector: string, pattern: RegExp, on = page, boundMs = SOON_MS): Promise<void> {
  return until(
    async () => expect(await on.locator(selector).innerText()).toMatch(pattern),
    boundMs,
  );
}

async function openSecond(url: string): Promise<Page> {
  const second = await openPage(page.context().browser() as Browser);
  onTestFinished(() => second.close());
  await second.goto(url);
  return second;
}

describe.skipIf(lacksChromium)("the dashboard", () => {
  usePage();

  it("shows the removal of a member that has long been dead, also in the background", async () => {
    const a = await start("a");
    const [b, c] = [await start("b"), await start("c")];
    await open(`http://${a.http}/`);
    const other = await openSecond(`http://${c.http}/`);
    await says(/^All 3 members are alive/);
    b.command.child.kill("SIGKILL");
    await says(/^1 of 3 members is dead/);
    // The route fails in this way once the failure detector has forgotten the member.
    for (const { http } of [a, c]) {
      await until(async () => {
        const view = await fetch(`http://${http}/v1/members/b/view`, { method: "POST" });
        expect(view.status).toBe(404);
      });
    }
    for (const one of [page, other]) await shows(".advice", /hearsay force-leave b/, one);
    // A headless browser has no background tabs, which are hidden and get no frames.
    await page.evaluate(`Object.defineProperty(document, "hidden", { value: true });
      globalThis.requestAnimationFrame = () => 0;`);
    await run(a, "force-leave", "b");
    await until(async () => expect(await page.title()).toBe("Both members are alive · a"), SOON_MS);
    await shows("h1", /^Both members are alive/, other);
    for (const one of [page, other]) {
      expect(await one.locator(".advice").innerText()).not.toContain("force-leave");
      await shows("aside .time-line", /b left[^]*b is dead/, one);
    }
    await page.reload();
    await says(/^Both members are alive/);
    await shows("aside .time-line", /b left[^]*b is dead/);
    for (const agent of [a, c]) await prints(agent, "members", /^b .* left /m);
  });

  it("shares the doctor of 300 members with the command, and asks it after a death", async () => {
    // Without probes, members die only when the test says so.
    const membership = { probeIntervalMs: HOUR_MS, pushPullIntervalMs: HOUR_MS, lastCall: false };
    const maps = { limits: { maxEntries: 10 } };
    const node = createNode({ ...LOOPBACK, name: "a", membership, maps });
    const examine = vi.spyOn(node, "examine");
    const server = createServer(createHandler(node));
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const members: SyntheticMember[] = [];
    onTestFinished(async () => {
      server.close().closeAllConnections();
      await node.stop();
      for (const member of members) member.close();
    });
    await node.start();
    const map = node.map("flags");
    await map.ready();
    for (let i = 0; i < 299; i++) {
      members.push(await SyntheticMember.start(i));
      members[i]?.announceTo(node.address);
      await new Promise((resolve) => setImmediate(resolve));
    }
    await until(() => expect(node.members()).toHaveLength(300));
    const http = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    await open(`http://${http}/`);
    const pages = [page, await openSecond(`http://${http}/`)];
    const allShow = async (selector: string, pattern: RegExp, boundMs?: number): Promise<void> => {
      for (const one of pages) await shows(selector, pattern, one, boundMs);
    };
    await allShow(".advice", /found no problem/, EXAMINED_MS);
    await allShow("header", /doctor's check [2-9] s ago$/m);
    expect(examine).toHaveBeenCalledTimes(1);

    // No event reports this problem, and the next periodic examination is 30 s away.
    for (let i = 0; i < 9; i++) await map.set(`k${i}`, i);
    expect(await run({ http }, "doctor")).toContain("nearly-full");
    await allShow("h1", /^A member is near a limit/);
    expect(examine).toHaveBeenCalledTimes(2);

    members[1]?.crash(node.address, members[0] as SyntheticMember);
    await shows("header", /doctor's check \d+ s ago, (?:checking again|may be outdated)/);
    await until(() => expect(examine).toHaveBeenCalledTimes(3), SOON_MS);
    // Only an examination finds out why the member is dead.
    await allShow(".advice", /Connections are refused/, EXAMINED_MS);
    await allShow("header", /doctor's check \d s ago$/m);
    expect(examine).toHaveBeenCalledTimes(3);
    expect(await seriousFindings()).toEqual([]);
  });

  it("says that the view of a member is stale once that member is killed", async () => {
    const a = await start("a");
    const b = await start("b");
    await open(`http://${a.http}/#members/b`);
    await page.getByRole("button", { name: "See the cluster as this member does" }).click();
    await says(/^It sees all 2 alive$/);
    b.command.child.kill("SIGKILL");
    await says(/^This view is stale\nBelow is what b saw at \d\d:\d\d:\d\d, \d+ s ago/, SOON_MS);
    expect(await page.title()).toBe("This view is stale · b");
    await page.getByText("b is not responding: it is dead").waitFor();
    expect(await seriousFindings()).toEqual([]);
    await page.getByRole("button", { name: "back to a" }).click();
    await says(/^1 of 2 members is dead/);
  });

  it("says within seconds that its agent is paused, and recovers", async () => {
    const a = await start("a");
    await open(`http://${a.http}/`);
    await says(/^This is the only member/);
    a.command.child.kill("SIGSTOP");
    await says(/^The node is not responding/, SOON_MS);
    await shows("header", /Below is what a saw at \d\d:\d\d:\d\d/);
    a.command.child.kill("SIGCONT");
    await says(/^This is the only member/, SOON_MS);
  });

  it("drops the advice about a member together with the headline", async () => {
    const a = await start("a");
    const [b, c] = [await start("b"), await start("c")];
    await start("d");
    await open(`http://${a.http}/`);
    await says(/^All 4 members are alive/);
    for (const { command } of [b, c]) command.child.kill("SIGKILL");
    await says(/^2 of 4 members are dead/);
    await page.getByText("Connections are refused").first().waitFor();
    expect(await page.locator(".advice").textContent()).toContain("force-leave b c");
    await start("b", "--bind", b.address);
    let text = "";
    // One snapshot has both the headline and the advice.
    await until(async () => {
      text = (await page.locator("main").textContent()) ?? "";
      expect(text).toMatch(/^1 of 4 members is dead/);
    });
    expect(text).toContain("force-leave c");
    expect(text).not.toContain("force-leave b");
    await prints(a, "doctor", /force-leave c/);
  });

  it("shows a halted job and its recovery, as the doctor and the list of jobs do", async () => {
    const all = [await start("a"), await start("b"), await start("c")] as const;
    const [a, ...others] = all;
    await open(`http://${a.http}/#jobs`);
    await says(/^All 3 members are alive/);

    const streams = await Promise.all(
      all.map(({ http }) => {
        return fetch(`http://${http}/v1/jobs/mail`, { method: "POST" });
      }),
    );
    // This also keeps the responses from being collected, which would release the job.
    onTestFinished(() => void Promise.allSettled(streams.map(({ body }) => body?.cancel())));
    await until(async () => {
      const work = await (await fetch(`http://${a.http}/v1/work`)).json();
      expect(work).toMatchObject({ rings: [{ voters: ["a", "b", "c"], haltedAt: [] }] });
    });
    for (const { command } of others) command.child.kill("SIGSTOP");
    await prints(a, "jobs", /^mail .* for \d+ s: /m);
    await shows("[data-rows=jobs]", /mail[^]*Halted for \d+ s: \w+/);
    await prints(a, "doctor", /ring-halted/);
    await says(/^A ring has halted/, SOON_MS);
    expect(await seriousFindings()).toEqual([]);
    for (const { command } of others) command.child.kill("SIGCONT");
    await prints(a, "jobs", /^mail +[abc] +\d+s/m);
    await shows("[data-rows=jobs]", /^(?![^]*Halted)/);
    await says(/^(?![^]*halted)/, SOON_MS);
  });

  it("shows the spare replicas of a map on both members", async () => {
    const writer = createNode({ ...LOOPBACK, name: "writer" });
    const keeper = createNode({ ...LOOPBACK, name: "keeper" });
    const handlers = [writer, keeper].map((node) =>
      createHandler(node, { base: `/${node.name}`, showValues: true }),
    );
    const server = createServer((incoming, outgoing) => {
      handlers[incoming.url?.startsWith("/writer") ? 0 : 1]?.(incoming, outgoing);
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    onTestFinished(async () => {
      server.close().closeAllConnections();
      await Promise.all([writer.stop(), keeper.stop()]);
    });
    await Promise.all([writer.start(), keeper.start()]);
    await keeper.join(writer.address);
    await writer.map("flags").set("dark-mode", true);
    await until(() => expect(writer.maps()[0]?.holders).toEqual(["keeper"]));
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    await open(`${url}/writer/#data`);
    await shows("[data-rows=maps]", /flags.*2 copies: this node, keeper \(spare\)/s);
    await open(`${url}/keeper/#data`);
    await shows("[data-rows=maps]", /flags.*1 key.*2 copies: this node \(spare\), writer/s);
    await page.getByRole("button", { name: "flags" }).click();
    await page.getByText("keeps only a spare replica").waitFor();
    expect(keeper.maps()).toEqual([]);
    keeper.map("flags");
    await page.getByText("dark-mode").waitFor();
  });
});
