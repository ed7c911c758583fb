/**
 * Watches on real sockets: what the kernel does to the connections of a killed, paused or
 * firewalled process. `--reporter=verbose` prints the detection times.
 * @see docs/protocols/crashes.md
 */
import { randomBytes } from "node:crypto";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { describe, expect, test } from "vitest";
import type { TestContext } from "vitest";
import { installOld, PREVIOUS } from "../checks/promises/baseline.mjs";
import { lacksProgram } from "../scripts/gate.mjs";
import { lacksNamespaces, Namespaces } from "./test/namespaces.ts";
import { removeFolder } from "./test/remove-folder.ts";
import { lacksRuntimes, OFFLINE, RUNTIMES } from "./test/runtimes.ts";
import { lacksSerf, SerfAgent } from "./test/serf.ts";
import { until } from "./test/until.ts";
import { WatchedCluster } from "./test/watched-cluster.ts";
import type { Report, WatchedMember } from "./test/watched-cluster.ts";

const KEY = randomBytes(32).toString("base64");
const SECRET = { secret: KEY };
const SERF_KEYS = { secret: undefined, encryption: { keys: [KEY] } };
const OUTAGE_MS = 3000;

/** Expects verdicts that name a watcher and two other survivors, or all survivors if fewer exist. */
function expectCrash(events: readonly Report[], survivors: readonly { name: string }[]): void {
  expect(events).not.toEqual([]);
  for (const { type, reason } of events) {
    expect([type, reason?.type]).toEqual(["fail", "crashed"]);
    const witnesses = reason?.witnesses ?? [];
    expect(witnesses[0]).toBe(reason?.by);
    expect(new Set(witnesses).size).toBe(Math.min(3, survivors.length));
    expect(survivors.map(({ name }) => name)).toEqual(expect.arrayContaining(witnesses));
  }
}

function temporaryFolder({ onTestFinished }: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-crashes-"));
  onTestFinished(() => removeFolder(folder));
  return folder;
}

/** Starts four members with a secret, each in its own namespace. The victim has the last one. */
async function startInNamespaces(
  context: TestContext,
): Promise<{ network: Namespaces; cluster: WatchedCluster; victim: WatchedMember }> {
  const network = new Namespaces(4);
  context.onTestFinished(() => network.remove());
  const cluster = new WatchedCluster(context);
  const victim = await cluster.start(4, (at) => ({
    within: network.within(at),
    options: { ...SECRET, bind: `${network.address(at)}:7946` },
  }));
  return { network, cluster, victim };
}

// The tests mostly wait, and their clusters share no address.
describe.skipIf(lacksProgram("ss", "iproute2")).concurrent("crash detection", () => {
  test.for([
    ["no encryption", {}],
    ["a secret", SECRET],
    ["Serf's keys", SERF_KEYS],
  ] as const)("kill -9 is a crash with witnesses: %s", async ([, options], context) => {
    const cluster = new WatchedCluster(context);
    const victim = await cluster.start(4, () => ({ options }));
    expectCrash(await cluster.remove(victim), cluster.members);
  });

  test.skipIf(lacksSerf)("Serf agents learn of a crash without a timeout", async (context) => {
    const cluster = new WatchedCluster(context);
    const victim = await cluster.start(3, () => ({ options: SERF_KEYS }));
    const flags = ["-profile=lan", `-encrypt=${KEY}`];
    const agents = await Promise.all(["s0", "s1"].map((one) => SerfAgent.start(one, {}, ...flags)));
    for (const agent of agents) agent.killedBy(context.onTestFinished);
    const all = [...cluster.members, ...agents];
    for (const agent of agents) {
      for (const other of all) if (other !== agent) await agent.join(other.address);
    }
    await until("the nodes see the agents", 5000, () =>
      cluster.members.every((member) => agents.every(({ name }) => member.sees(name))),
    );
    await cluster.watched(victim);

    const killedAt = Date.now();
    expectCrash(await cluster.remove(victim), [...cluster.members, ...agents]);
    for (const agent of agents) await agent.logs(`EventMemberFailed: ${victim.name} `);
    await context.annotate(`the agents know after at most ${Date.now() - killedAt} ms`);
    for (const { log } of agents) expect(log).not.toContain("suspect timeout reached");
  });

  test(`nodes of ${PREVIOUS} learn of a crash from the watcher`, async (context) => {
    const { folder } = await installOld(temporaryFolder(context));
    const library = pathToFileURL(join(folder, "node_modules/hearsay/dist/index.js")).href;
    const cluster = new WatchedCluster(context);
    const victim = await cluster.start(5, (at) => ({
      options: SECRET,
      ...(at < 2 && { library }),
    }));
    const events = await cluster.remove(victim);
    expectCrash(events.slice(2), cluster.members);
    for (const { type, reason } of events.slice(0, 2)) {
      expect([type, reason?.type]).toEqual(["fail", "declaredDead"]);
      expect(["n2", "n3"]).toContain(reason?.by);
    }
  });

  test.skipIf(lacksNamespaces).for([
    ["as the kernel does it", false],
    ["if no dial is refused", true],
  ] as const)("a namespace that vanishes is a crash, %s", async ([, isSilent], context) => {
    const { network, cluster, victim } = await startInNamespaces(context);
    // The kernel refuses dials for a moment, which a distant member would miss.
    const packets = `ip saddr ${network.address(3)}`;
    if (isSilent) network.rules(`${packets} tcp flags & fin == fin accept`, `${packets} drop`);
    network.release(3);
    expectCrash(await cluster.remove(victim), cluster.members);
  });

  test.skipIf(lacksNamespaces)("a rejecting firewall and a pause kill nobody", async (context) => {
    const { network, cluster, victim } = await startInNamespaces(context);
    for (const toggle of [
      (isOn: boolean): void => network.reject(3, isOn),
      (isOn: boolean): void => victim.kill(isOn ? "SIGSTOP" : "SIGCONT"),
    ]) {
      toggle(true);
      // Real time: the length of the fault.
      await sleep(OUTAGE_MS);
      toggle(false);
      await cluster.watched(victim);
    }
    expect(cluster.members.flatMap((member) => member.reports("fail"))).toEqual([]);
    // The watches were in force all along.
    expectCrash(await cluster.remove(victim), cluster.members);
  });

  test("watches keep no process alive after unref() or close()", async (context) => {
    const cluster = new WatchedCluster(context);
    await cluster.start(4, () => ({ options: SECRET }));
    for (const method of ["unref", "close"] as const) {
      const member = cluster.members.at(-1) as WatchedMember;
      await cluster.watched(member);
      const events = await cluster.remove(member, () => member.finishWith(method));
      expect(events.map(({ type }) => type)).toEqual(cluster.members.map(() => "leave"));
      expect(await member.ended).toEqual({ status: 0, signal: null });
    }
  });

  test.skipIf(lacksRuntimes).for(["Bun", "Deno"] as const)(
    "%s watches, is watched, and exits after unref()",
    async (name, context) => {
      const env = { ...OFFLINE, HOME: temporaryFolder(context) };
      const cluster = new WatchedCluster(context);
      // All members have this runtime, so it is the victim, the watcher and each witness.
      const settings = { options: SECRET, runtime: RUNTIMES[name], env };
      const victim = await cluster.start(4, () => settings);
      expectCrash(await cluster.remove(victim), cluster.members);

      const script = cluster.members.at(-1) as WatchedMember;
      await cluster.watched(script);
      const events = await cluster.remove(script, () => script.finishWith("unref"));
      expect(events.map(({ type }) => type)).toEqual(["leave", "leave"]);
      expect(await script.ended).toEqual({ status: 0, signal: null });
    },
  );
});
