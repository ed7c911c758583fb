import { networkInterfaces } from "node:os";
import { describe, expect, it } from "vitest";
import { Command, PROCESS_TEST_MS } from "@hearsay/terminal/test/processes";
import { sees, startAgent } from "../test/agent-process.ts";

const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some((face) => face?.address === "::1");
if (!hasIpv6) console.warn("skipped: this machine has no ::1, so no agent is tried over IPv6");

describe("the agent as a process", () => {
  it("joins, is listed, and leaves on SIGTERM", { timeout: PROCESS_TEST_MS }, async () => {
    const a = await startAgent("a", "--tag", "role=web");
    expect(a.ready).toMatchObject({ ready: true, name: "a", pid: a.agent.child.pid });
    const b = await startAgent("b", "--join", a.ready.address);
    await sees(a.ready, "b", "alive");
    const members = new Command(["members", "--json", "--http", a.ready.http]);
    expect((await members.ended).status, members.stderr).toBe(0);
    expect(JSON.parse(members.stdout)).toMatchObject({
      members: [
        { name: "a", state: "alive" },
        { name: "b", state: "alive" },
      ],
    });

    b.agent.child.kill("SIGTERM");
    expect(await b.agent.ended).toEqual({ status: 0, signal: null });
    await sees(a.ready, "b", "left");

    a.agent.child.kill("SIGINT");
    expect(await a.agent.ended).toEqual({ status: 0, signal: null });
    const logged = a.agent.stderr.trimEnd().split("\n");
    expect(logged.map((line) => JSON.parse(line).msg)).toContain("node started");
  });

  it("hearsay join and hearsay leave do what they say", { timeout: PROCESS_TEST_MS }, async () => {
    const [a, b] = [await startAgent("a"), await startAgent("b")];
    const join = new Command(["join", a.ready.address, "--http", b.ready.http]);
    expect((await join.ended).status, join.stderr).toBe(0);
    expect(join.stdout).toBe(`joined ${a.ready.address}\n`);
    await sees(a.ready, "b", "alive");

    const leave = new Command(["leave", "--http", b.ready.http]);
    expect((await leave.ended).status, leave.stderr).toBe(0);
    expect(leave.stdout).toBe("b has left\n");
    expect(await b.agent.ended).toEqual({ status: 0, signal: null });
    await sees(a.ready, "b", "left");
  });

  it.skipIf(!hasIpv6)("speaks IPv6 throughout", { timeout: PROCESS_TEST_MS }, async () => {
    const v6 = ["--bind", "[::1]:0", "--http", "[::1]:0", "--allow", "::1/128"];
    const a = await startAgent("a", ...v6);
    expect(a.ready.address).toMatch(/^\[::1\]:\d+$/u);
    expect(a.ready.http).toMatch(/^\[::1\]:\d+$/u);
    const b = await startAgent("b", ...v6, "--join", a.ready.address);
    await sees(a.ready, "b", "alive");
    const members = new Command(["members", "--http", a.ready.http]);
    await members.ended;
    expect(members.stdout).toContain(` ${b.ready.address} `);
    const c = await startAgent("c", ...v6.slice(0, 4), "--allow", "fd00::/8");
    const join = new Command(["join", c.ready.address, "--http", a.ready.http, "--json"]);
    expect((await join.ended).status).toBe(1);
    expect(join.stderr).toContain(c.ready.address);
    const again = new Command(["join", b.ready.address, "--http", a.ready.http, "--json"]);
    expect((await again.ended).status, again.stderr).toBe(0);
    expect(JSON.parse(again.stdout)).toEqual({ contacted: [b.ready.address], failed: [] });
  });

  it("says that a port is in use and ends with 1", { timeout: PROCESS_TEST_MS }, async () => {
    const a = await startAgent("a");
    const second = new Command(["agent", "--bind", a.ready.address, "--http", "127.0.0.1:0"]);
    expect(await second.ended).toEqual({ status: 1, signal: null });
    expect(second.stderr).toMatch(/^hearsay: .*port/mu);
    expect(second.stdout).toBe("");
  });

  it("a second signal ends it at once", { timeout: PROCESS_TEST_MS }, async () => {
    const a = await startAgent("a");
    const b = await startAgent("b", "--join", a.ready.address);
    await sees(a.ready, "b", "alive");
    // Both come while it is stopped, so its leave cannot end between them.
    for (const signal of ["SIGSTOP", "SIGTERM", "SIGINT", "SIGCONT"] as const)
      b.agent.child.kill(signal);
    expect(await b.agent.ended).toEqual({ status: 1, signal: null });
  });
});
