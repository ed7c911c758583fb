/**
 * The agent's page in a real browser, with real agents.
 */
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { createHandler } from "@hearsay/agent/handler";
import { until } from "@hearsay/terminal/test/processes";
import { createNode } from "hearsay";
import { postgres } from "hearsay/postgres";
import { describe, expect, it, onTestFinished } from "vitest";
import { LOOPBACK, promptly } from "../scripts/gate.mjs";
import { lacksChromium } from "./test/chromium.ts";
import {
  agents,
  open,
  page,
  says,
  seriousFindings,
  start,
  stateOf,
  usePage,
} from "./test/dashboard-page.ts";
import { lacksSerf, SerfAgent } from "./test/serf.ts";
import { SmallAgent, zonedMembers } from "./test/small-agent.ts";
import type { SmallMember } from "./test/small-agent.ts";

const MARKUP = `<img src=x onerror="document.title='owned'">`;

describe.skipIf(lacksChromium)("the dashboard", () => {
  usePage();

  it("shows that a member is degraded, and why", async () => {
    const a = await start("a", "--degradation", "false");
    const degraded = [{ name: "a", reason: "eventLoop", isAvoided: true }];
    await page.route("**/v1/stats", (route) => route.fulfill({ json: { degraded } }));
    try {
      await open(`http://${a.http}/`);
      await until(async () =>
        expect(await page.locator("td.state").allInnerTexts()).toEqual(["degraded: event loop"]),
      );
    } finally {
      await page.unrouteAll({ behavior: "wait" });
    }
  });

  it("says that the database of another member is failing", async () => {
    const a = await start("a");
    const database = postgres(() => Promise.reject(new Error("connect ECONNREFUSED")));
    const node = createNode({ ...LOOPBACK, name: "shop", seeds: [a.address], database });
    onTestFinished(() => node.close({ timeoutMs: 0 }));
    node.on("trouble", () => {});
    await node.start();
    node.map("orders", { durable: true });
    await until(async () => expect(node.stats().isDatabaseFailing).toBe(true));
    await open(`http://${a.http}/`);
    await says(/^The database is failing\nBoth members are alive\.$/);
    await page.getByText("ECONNREFUSED").waitFor();
    expect(await page.title()).toBe("The database is failing · a");
  });

  it("says within a second that a member has died, once its agent knows", async () => {
    const a = await start("a");
    await start("b");
    const c = await start("c");
    await open(`http://${a.http}/`);
    await says(/^All 3 members are alive$/);
    await page.getByRole("button", { name: "b", exact: true }).click();
    await page.getByRole("button", { name: "See the cluster as this member does" }).click();
    await says(/^It sees all 3 alive$/);
    await page.getByRole("button", { name: "back to a" }).click();
    await says(/^All 3 members are alive$/);
    c.command.child.kill("SIGKILL");
    await until(async () => expect(await stateOf(a, "c")).toBe("dead"));
    await says(/^1 of 3 members is dead\nc died \d+ s ago\.$/, promptly(1000));
    expect(await page.title()).toBe("1 of 3 members is dead · a");
    await page.getByRole("button", { name: "c", exact: true }).click();
    // On a busy machine it was also suspected before.
    await page.locator(".story").getByText("Under suspicion").first().waitFor();
    await page.getByText("start it again").first().waitFor();
    await page.getByText("The other member that was asked sees the same.").waitFor();
    expect(await seriousFindings()).toEqual([]);
  });

  it("shows a member that restarts before it is declared dead", async () => {
    const a = await start("a");
    const options = { ...LOOPBACK, name: "shop", seeds: [a.address] };
    // Nobody watches the first process, so its successor arrives long before a verdict.
    const first = createNode({
      ...options,
      membership: { ...LOOPBACK.membership, watches: false },
    });
    onTestFinished(() => first.stop());
    await first.start();
    await until(async () => expect(await stateOf(a, "shop")).toBe("alive"));
    const { address } = first;
    await first.stop();
    const second = createNode({ ...options, bind: address });
    onTestFinished(() => second.stop());
    await second.start();
    // The page opens last, because its examination opens a link, which can prove an exit.
    await open(`http://${a.http}/`);
    await page.getByText("shop restarted").waitFor();
    await page.getByRole("button", { name: "shop", exact: true }).click();
    const story = page.locator(".story");
    await story.getByText(/^Restarted/u).waitFor();
    expect(await story.innerText()).not.toContain("tags");
  });

  it("names the witnesses of a crash", async () => {
    const a = await start("a");
    const b = await start("b");
    const stats = async (): Promise<unknown> => (await fetch(`http://${a.http}/v1/stats`)).json();
    await expect.poll(stats).toMatchObject({ streams: 2, links: 0 });
    // A watch counts only after its ping is answered. The examination's pings are answered later.
    await fetch(`http://${a.http}/v1/examination`, { method: "POST" });
    b.command.child.kill("SIGKILL");
    await open(`http://${a.http}/`);
    await page.getByText("its process crashed").first().waitFor();
    await page.getByRole("button", { name: "b", exact: true }).click();
    await expect
      .poll(() => page.locator(".story").innerText())
      .toMatch(/from a to it ended[^]*a could not reach it[^]*Under suspicion[^]*Dead/u);
  });

  it("says that its agent does not answer, and finds it again", async () => {
    // With this preset, b soon forgets the first address of a.
    const a = await start("a", "--preset", "local");
    await start("b", "--preset", "local");
    await open(`http://${a.http}/`);
    await says(/^Both members are alive/);
    a.command.child.kill("SIGKILL");
    await says(/^The node is not responding$/);
    expect(await page.title()).toBe("No answer from a");
    await a.command.ended;
    agents.splice(0, 1);
    await start("a", "--preset", "local", "--http", a.http);
    await says(/^Both members are alive/);
  });

  it("shows names and tags as text", async () => {
    const a = await start("a");
    await start(MARKUP, "--tag", `role=${MARKUP}`);
    await open(`http://${a.http}/`);
    await says(/^Both members are alive/);
    await page.getByRole("button", { name: MARKUP, exact: true }).click();
    await page.getByRole("heading", { name: MARKUP }).first().waitFor();
    agents[1]?.command.child.kill("SIGKILL");
    await says(/^1 of 2 members is dead\n<img/);
    expect(await page.title()).toBe("1 of 2 members is dead · a");
    expect(await page.locator("img").count()).toBe(0);
  });

  it("takes the token from the printed link, and removes it from the address", async () => {
    const token = "a-token-of-the-test";
    const a = await start("a", "--http-token", token);
    await open(`http://${a.http}/#token=${token}`);
    await says(/^This is the only member/);
    expect(page.url()).toBe(`http://${a.http}/`);
  });

  it("asks for the token of the API, keeps it for the tab, and puts it in no address", async () => {
    const token = "a-token-of-the-test";
    const a = await start("a", "--http-token", token);
    await open(`http://${a.http}/`);
    const enter = async (text: string): Promise<void> => {
      await page.locator("#token:focus").waitFor();
      await page.keyboard.insertText(text);
      await page.keyboard.press("Enter");
    };
    for (const wrong of ["another-token-of-the-test", `“${token}”`, "x".repeat(20_000)]) {
      await page.reload();
      await enter(wrong);
      await page.getByText(wrong.length < 100 ? "rejected this token" : "not be checked").waitFor();
    }
    // The wrong token is selected, so the next one replaces it.
    await enter(token);
    await says(/^This is the only member/);
    await page.locator("h1:focus").waitFor();
    await page.reload();
    await says(/^This is the only member/);
    expect(page.url()).toBe(`http://${a.http}/`);
  });

  it("works on every page with the read-only token", async () => {
    const [admin, token] = ["an-admin-token-of-the-test", "a-read-token-of-the-test"];
    const a = await start("a", "--http-token", admin, "--http-read-token", token);
    const write = { method: "PUT", headers: { authorization: `Bearer ${admin}` }, body: "true" };
    await fetch(`http://${a.http}/v1/maps/flags/keys/dark-mode`, write);
    await open(`http://${a.http}/`);
    await page.getByLabel("Token").fill(token);
    const forbidden: string[] = [];
    page.on("response", (answer) => answer.status() === 403 && forbidden.push(answer.url()));
    await page.getByRole("button", { name: "Open" }).click();
    await says(/^This is the only member/);
    const routes = {
      Jobs: "work",
      Traffic: "stats",
      Serf: "dashboard/serf",
      Data: "dashboard/maps",
    };
    for (const [name, route] of Object.entries(routes)) {
      const answer = page.waitForResponse(`http://${a.http}/v1/${route}`);
      await page.getByRole("link", { name, exact: true }).click();
      expect((await answer).status()).toBe(200);
    }
    await page.getByText("flags", { exact: true }).click();
    await page.getByText("dark-mode").waitFor();
    expect(forbidden).toEqual([]);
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
      await says(/^This is the only member/);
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
      await says(/^This is the only member/);
    } finally {
      proxy.close();
      proxy.closeAllConnections();
    }
  });

  it("compares its list with those of hearsay and Serf, and changes no member", async () => {
    const key = "EREREREREREREREREREREQ==";
    const a = await start("a", "--encrypt", key, "--http-open");
    await start("b", "--encrypt", key, "--http-open");
    const serf = lacksSerf
      ? undefined
      : await SerfAgent.start("s", {}, `-encrypt=${key}`, `-join=${a.address}`);
    try {
      await open(`http://${a.http}/`);
      await says(serf ? /^All 3/ : /^Both/);
      // A suspicion on a busy machine removes the result.
      await until(async () => {
        const same = serf ? "2 others see the same." : "sees the same.";
        if (await page.getByText(same).isVisible()) return;
        await page.getByRole("button", { name: /^Compare/ }).click();
        await page.locator("section[aria-busy=false]", { hasText: "What others see" }).waitFor();
        expect(await page.locator("aside").innerText()).toContain(same);
      });
      const own = await (await fetch(`http://${a.http}/v1/members/a/explain`)).json();
      // A busy machine may have it refute a suspicion, but never a claim that it is alive.
      expect(JSON.stringify(own)).not.toContain("corrected outdated gossip about itself");
      expect(serf?.alarms ?? []).toEqual([]);
    } finally {
      serf?.kill();
    }
  });

  it("shows Serf's events, results of handlers, traffic, and a map page by page", async () => {
    const a = await start("a", "--event-handler", "user:deploy=exit 3");
    const send = (method: string, path: string, body: string): Promise<Response> => {
      const headers = { "content-type": "application/json" };
      return fetch(`http://${a.http}/v1/${path}`, { method, headers, body });
    };
    for (let i = 10; i < 40; i++) await send("PUT", `maps/flags/keys/k${i}`, `"v${i}"`);
    await send("POST", "serf/events/deploy", "version 7");
    await open(`http://${a.http}/#serf`);
    await page.getByRole("row", { name: /^deploy .* version 7$/ }).waitFor();
    await page.getByRole("row", { name: /^exit 3 .* user:deploy status 3/ }).waitFor();
    await page.getByRole("link", { name: "Traffic" }).click();
    await page.getByRole("row", { name: /^Sent \S+ K?B\/s/ }).waitFor();
    await page.getByRole("link", { name: "Data" }).click();
    await browseFlags();
    expect(await seriousFindings()).toEqual([]);
  });

  async function browseFlags(): Promise<void> {
    const keys = (): Promise<string[]> => page.locator("[data-rows=keys] tbody th").allInnerTexts();
    const from = (first: number, length: number): string[] =>
      Array.from({ length }, (_, i) => `k${first + i}`);
    await page.getByRole("button", { name: "flags" }).click();
    await expect.poll(keys).toEqual(from(10, 12));
    await page.getByRole("row", { name: 'k10 "v10"' }).waitFor();
    await page.getByRole("button", { name: "Next keys" }).click();
    await expect.poll(keys).toEqual(from(22, 12));
    await page.getByRole("searchbox").fill("k1");
    await expect.poll(keys).toEqual(from(10, 10));
  }

  it("shows jobs, locks, rings and maps inside a program, and values only if it allows that", async () => {
    const node = createNode({ ...LOOPBACK, name: "program" });
    const hiding = createHandler(node);
    const showing = createHandler(node, { base: "/values", showValues: true });
    const notFound: unknown[] = [];
    const server = createServer((incoming, outgoing) => {
      outgoing.on("finish", () => outgoing.statusCode === 404 && notFound.push(incoming.url));
      (incoming.url?.startsWith("/values") ? showing : hiding)(incoming, outgoing);
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    try {
      await node.start();
      node.ring("orders");
      node.on("trouble", () => {});
      node.single("mail", () => Promise.reject(new Error(MARKUP)));
      await node.acquireLock("invoices", { policy: "majority" });
      node.single(
        "billing",
        async ({ signal }) => void (await once(signal as AbortSignal, "abort")),
      );
      for (let i = 10; i < 40; i++) await node.map("flags").set(`k${i}`, `v${i}`);
      const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
      await open(`${url}#jobs`);
      await page.getByRole("row", { name: "billing program" }).waitFor();
      await page.getByRole("row", { name: /^invoices program, for / }).waitFor();
      await page.getByText(/^(?:Last error|Failing)/).click();
      await page.getByText(`ago on program: ${MARKUP}`).waitFor();
      await page.getByRole("row", { name: /^orders .* works/ }).waitFor();
      expect(await page.getByRole("link").allInnerTexts()).not.toContain("Serf");
      await page.getByRole("link", { name: "Data" }).click();
      await page.getByRole("button", { name: "flags" }).click();
      await page.getByText("showValues").waitFor();
      expect(await page.locator("main").innerText()).not.toContain("v10");
      await page.goto(`${url}values/#data`);
      await browseFlags();
      expect(node.maps().map(({ name }) => name)).toEqual(["flags"]);
      // An address with the part that only an agent has shows the members.
      await page.goto(`${url}#serf`);
      await page.getByText("since the node started").waitFor();
      expect(await page.locator("main").textContent()).not.toMatch(/agent/iu);
      expect(notFound).toEqual([]);
    } finally {
      server.close().closeAllConnections();
      await node.stop();
    }
  });

  /** The labels that a table's first row shows beside its cells. */
  async function labelsOf(table: string): Promise<string[]> {
    const cells = `[data-rows=${table}] tbody tr:first-child td`;
    await page.locator(cells).first().waitFor();
    return page.evaluate<string[]>(`[...document.querySelectorAll("${cells}")]
      .filter((cell) => cell.checkVisibility())
      .map((cell) => getComputedStyle(cell, "::before").content)
      .filter((content) => content !== "none")
      .map((content) => JSON.parse(content))`);
  }

  it("labels the cells of every table at phone width", async () => {
    const a = await start("a", "--event-handler", "user:deploy=exit 3");
    const streams = new AbortController();
    // Garbage collection of a response would close its stream, and release its job or lock.
    const responses: Response[] = [];
    const send = async (
      method: string,
      path: string,
      body: string | null = null,
    ): Promise<void> => {
      const headers = { "content-type": "application/json" };
      responses.push(
        await fetch(`http://${a.http}/v1/${path}`, {
          method,
          headers,
          body,
          signal: streams.signal,
        }),
      );
    };
    const long = "0123456789".repeat(8);
    const parts = {
      members: { members: ["State", "Address"] },
      // No member waits for the job, and an empty cell has no label.
      jobs: { jobs: ["Runner"], locks: ["Holder", "Waiting"], rings: ["Policy", "State"] },
      traffic: { traffic: ["Now", "Total"], drops: ["Total"] },
      serf: { events: ["Time", "Kind", "Payload"], handlers: ["Time", "Event", "Result"] },
      data: { maps: ["Kind", "Size", "Copies"], topics: ["Messages"] },
    };
    const expectLabels = async (table: string, labels: string[]): Promise<void> => {
      await until(async () => expect(await labelsOf(table)).toEqual(labels));
      expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
    };
    try {
      await send("PUT", `maps/flags/keys/${long}`, `"${long}"`);
      await send("POST", "serf/events/deploy", long);
      await send("POST", "topics/news", "1");
      for (const path of ["jobs/mail", "locks/invoices", "locks/invoices"])
        await send("POST", path);
      expect(responses.filter(({ ok }) => !ok)).toEqual([]);
      const stats = (await (await fetch(`http://${a.http}/v1/stats`)).json()) as object;
      await page.route("**/v1/stats", (route) =>
        route.fulfill({ json: { ...stats, drops: { lateReply: 3 } } }),
      );
      for (const [part, tables] of Object.entries(parts)) {
        await open(`http://${a.http}/#${part}`, 360);
        for (const [table, labels] of Object.entries(tables)) await expectLabels(table, labels);
      }
      await page.getByRole("button", { name: "flags" }).click();
      await expectLabels("keys", ["Value"]);
      await page.setViewportSize({ width: 1280, height: 800 });
      expect(await labelsOf("keys")).toEqual([]);
    } finally {
      streams.abort();
      await page.unrouteAll({ behavior: "wait" });
    }
  });

  it("lets no name turn a sentence around", async () => {
    const names = ["a", "b\u202Eevil", "שרת", "خادم"];
    const agent = await SmallAgent.start(
      names.map((name, i) => ({ name, state: i === 0 ? "alive" : "dead", tags: { [name]: name } })),
    );
    try {
      await open(agent.url);
      await says(/^3 of 4 members are dead\nb\\u\{202e\}evil, שרת and خادم died/);
      await page.getByRole("button", { name: "evil", exact: false }).last().click();
      await page.getByText("hearsay force-leave -- $'b\\u202eevil'").waitFor();
      await page.locator(".advice .cure").first().waitFor();
      // The value of an option is not shown.
      expect((await page.content()).replaceAll(/ value="[^"]*"/gu, "")).not.toContain("\u202E");
      expect(await page.locator(".detail bdi").allInnerTexts()).toEqual(["שרת", "خادم"]);
    } finally {
      agent.close();
    }
  });

  it.each([
    [60, 1280, 1200],
    [1100, 360, 2400],
  ])(
    "stays short when a third of %i members die, at %i pixels, and is used by keyboard alone",
    async (count, width, maxHeight) => {
      const members = zonedMembers(count, true);
      const agent = await SmallAgent.start(members);
      try {
        await open(agent.url, width);
        await says(/^\d+ of [\d,]+ members are dead\nThey all have az=1b\./);
        await page.locator(".advice .cure").first().waitFor();
        const sizes = await page.evaluate<number[]>(`[
          document.documentElement.scrollWidth,
          document.documentElement.scrollHeight,
          document.querySelector("h1").offsetHeight / parseFloat(getComputedStyle(document.querySelector("h1")).lineHeight),
          [...document.querySelectorAll(".name")].filter((name) => name.scrollWidth > name.clientWidth).length,
        ]`);
        const [pageWidth, height, lines = 0, cutNames] = sizes;
        expect([pageWidth, Math.round(lines), cutNames]).toEqual([width, 1, 0]);
        expect(height).toBeLessThan(maxHeight);
        expect(await seriousFindings()).toEqual([]);
        const { name } = members[57] as SmallMember;
        await page.getByRole("searchbox").focus();
        await page.keyboard.type("10.100.0.57:");
        await expect.poll(() => page.locator(".name").allInnerTexts()).toEqual([name]);
        // The choice of the tag, three zones, and then the member.
        for (let i = 0; i < 5; i++) await page.keyboard.press("Tab");
        await page.keyboard.press("Enter");
        await page.getByRole("heading", { name, exact: true }).waitFor();
        await page.keyboard.press("Escape");
        expect(await page.evaluate("document.activeElement.textContent")).toBe(name);
      } finally {
        agent.close();
      }
    },
  );
});
