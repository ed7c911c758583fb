/**
 * A node with a wrong key, with a key where others have none, or with another label joins no
 * cluster, whichever side connects. It does no harm, and each side learns the reason.
 *
 * Debian's Serf (0.8) has no labels, so it is a peer without one. `node/encryption.slow.test.ts` tests
 * two different labels.
 */
import { randomBytes } from "node:crypto";
import { HearsayError } from "hearsay";
import type { HearsayNode } from "hearsay";
import { afterEach, describe, expect, test } from "vitest";
import { listed, MixedCluster } from "./test/mixed-cluster.ts";
import { lacksSerf } from "./test/serf.ts";
import type { SerfAgent } from "./test/serf.ts";
import { probing } from "./test/chance.ts";
import { until } from "./test/until.ts";

const cluster = new MixedCluster();
const troubles: Error[] = [];
/** The troubles that it reports. */
const reported: string[] = [];

afterEach(() => cluster.end());

const newKey = (size: number): string => randomBytes(size).toString("base64");

/** Long enough for gossip, a probe and its timeout, if a stranger had joined. */
const AFTERMATH_MS = 2000;

/** A cluster with one member of each kind, with or without a key. */
async function host(key?: string): Promise<{ ours: HearsayNode; agent: SerfAgent }> {
  const agent = await cluster.agent("serf", {}, ...(key === undefined ? [] : [`-encrypt=${key}`]));
  const ours = await cluster.node("ours", key === undefined ? {} : { encryption: { keys: [key] } });
  ours.on("trouble", ({ error }) => {
    if (error instanceof HearsayError && error.code === "ERR_STRANGER")
      reported.push(error.message);
    else troubles.push(error);
  });
  await ours.join(agent.address);
  return { ours, agent };
}

/** The error that a hearsay program gets when a join fails. */
async function refusal(join: Promise<unknown>): Promise<{ code: string; message: string }> {
  const { code, message } = await join.then(
    () => ({ code: "none", message: "joined" }),
    (error: { code: string; message: string }) => error,
  );
  return { code, message: message.replaceAll(/127\.0\.0\.1:\d+/gu, "ADDRESS") };
}

/** The error that a user of Serf gets. */
async function serfRefusal(join: Promise<void>): Promise<string> {
  return join.then(
    () => "joined",
    ({ stdout, stderr }: { stdout: string; stderr: string }) => stdout + stderr,
  );
}

/** Waits for a line of Serf's log, which comes through a pipe and later than the event. */
async function logs(agent: SerfAgent, line: string): Promise<void> {
  await until(`${agent.name} logs: ${line}`, 10_000, () => agent.log.includes(line));
}

/** The cluster has not changed, the strangers are alone, and all of them still answer. */
async function expectUnharmed(
  { ours, agent }: { ours: HearsayNode; agent: SerfAgent },
  ...strangers: (HearsayNode | SerfAgent)[]
): Promise<void> {
  await probing([ours], AFTERMATH_MS);
  for (const member of [ours, agent]) await expect.poll(() => listed(member)).toEqual(TOGETHER);
  for (const stranger of strangers) expect(await listed(stranger)).toHaveLength(1);
  for (const stranger of [agent, ...strangers]) {
    if ("log" in stranger) expect(stranger.log).not.toContain("panic");
  }
  expect(troubles).toEqual([]);
}

const TOGETHER = ["ours alive", "serf alive"];
const UNDECRYPTABLE = { code: "ERR_JOIN", message: "no member answered (ADDRESS: undecryptable)" };
const NO_KEY = "No installed keys could decrypt the message";
const NOT_ENCRYPTED = "Encryption is configured but remote state is not encrypted";
const ENCRYPTED = "Remote state is encrypted and encryption is not configured";

describe.skipIf(lacksSerf)("strangers beside serf agents", () => {
  test("a wrong key joins nobody, whoever dials, and both users are told", async () => {
    const hosts = await host(newKey(32));
    const wrong = await cluster.node("wrong", { encryption: { keys: [newKey(32)] } });
    const wrongAgent = await cluster.agent("serf-wrong", {}, `-encrypt=${newKey(16)}`);

    // A hearsay node with a wrong key connects to Serf, and Serf to it. Each side gets an answer,
    // and counts what it could not read.
    expect(await refusal(wrong.join(hosts.agent.address))).toEqual(UNDECRYPTABLE);
    await logs(hosts.agent, NO_KEY);
    expect(await serfRefusal(hosts.agent.join(wrong.address))).toContain(NO_KEY);
    expect(wrong.stats().envelopeDrops["undecryptable"]).toBeGreaterThan(0);

    // The same with a wrong key at Serf's side.
    expect(await serfRefusal(wrongAgent.join(hosts.ours.address))).toContain(NO_KEY);
    expect(await refusal(hosts.ours.join(wrongAgent.address))).toEqual(UNDECRYPTABLE);
    expect(hosts.ours.stats().envelopeDrops["undecryptable"]).toBeGreaterThan(0);

    await expectUnharmed(hosts, wrong, wrongAgent);
    expect(reported).toEqual([
      expect.stringMatching(
        /^rejected traffic from 127\.0\.0\.1: none of the receiver's keys decrypts it/u,
      ),
    ]);
  });

  test("no key where there is one joins nobody, whoever dials, and both users are told", async () => {
    const hosts = await host(newKey(32));
    const open = await cluster.node("open");
    const openAgent = await cluster.agent("serf-open");

    expect(await refusal(open.join(hosts.agent.address))).toEqual(UNDECRYPTABLE);
    await logs(hosts.agent, NOT_ENCRYPTED);
    expect(await serfRefusal(hosts.agent.join(open.address))).toContain(NOT_ENCRYPTED);
    expect(open.stats().envelopeDrops["encrypted"]).toBeGreaterThan(0);

    expect(await serfRefusal(openAgent.join(hosts.ours.address))).toContain(ENCRYPTED);
    expect(await refusal(hosts.ours.join(openAgent.address))).toEqual(UNDECRYPTABLE);
    expect(hosts.ours.stats().envelopeDrops["notEncrypted"]).toBeGreaterThan(0);

    await expectUnharmed(hosts, open, openAgent);
  });

  test("a label that Serf does not have joins nobody, whoever dials, and ours counts it", async () => {
    const hosts = await host();
    const labelled = await cluster.node("labelled", { label: "blue" });

    // Both close a connection without an answer if its label is missing or another one.
    const { code, message } = await refusal(labelled.join(hosts.agent.address));
    expect(code).toBe("ERR_JOIN");
    expect(message).toMatch(/ADDRESS: (?:closed|reset)/u);
    await logs(hosts.agent, "Received invalid msgType (244)");
    expect(await serfRefusal(hosts.agent.join(labelled.address))).toContain("Failed to join");
    expect(labelled.stats().envelopeDrops["missingLabel"]).toBeGreaterThan(0);

    await expectUnharmed(hosts, labelled);
  });

  test("a member whose key is replaced by a wrong one is not heard, hears nobody, and is back with the right one", async () => {
    const [key, wrong] = [newKey(32), newKey(32)];
    const { ours, agent } = await host(key);
    ours.keys.install(wrong);
    ours.keys.use(wrong);
    ours.keys.remove(key);
    await until("packets of Serf are dropped", 10_000, () => {
      return (ours.stats().envelopeDrops["undecryptable"] ?? 0) >= 3;
    });
    await logs(agent, NO_KEY);
    ours.keys.install(key);
    ours.keys.use(key);
    ours.keys.remove(wrong);
    await until("both list both", 30_000, async () => {
      const lists = [await listed(ours), await listed(agent)];
      return lists.every((list) => list.join() === TOGETHER.join());
    });
    expect(agent.log).not.toContain("panic");
    expect(troubles).toEqual([]);
  });
});
