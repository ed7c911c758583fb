import { createHash } from "node:crypto";
import { afterEach, expect, test, vi } from "vitest";
import { sized } from "../../../../../scripts/gate.mjs";
import { createGossip } from "../../entry/gossip.ts";
import { createNode } from "../../entry/index.ts";
import { VirtualCluster } from "../../entry/sim.ts";
import { weaknessOf } from "./weak-secret.ts";

const STRONG = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";
const SENTENCE = "correct horse battery staple";

afterEach(() => vi.unstubAllEnvs());

test.each([
  SENTENCE,
  "Well, this is our secret no. 1!",
  "x".repeat(32),
  "ab".repeat(16),
  "passwordpasswordpassword",
  "changeme-changeme-changeme",
  "0123456789abcdef0123456789abcdef",
  "abcdefghijklmnopqrstuvwxyz",
  "123456789012345678901234",
  "secret000000000000000000",
  "correcthorsebatterystaple",
  "my-super-secret-cluster-password",
  "REPLACE_ME_WITH_A_REAL_SECRET",
  "MySuperSecretPassword2024!",
])("%s is weak", (secret) => {
  expect(weaknessOf(secret)).toBeDefined();
});

test("a comment above a secret is refused, and never becomes a secret of its own", () => {
  expect(weaknessOf(`# prod\n${STRONG}`)).toContain("comment");
  const secret = `# Secret of the production cluster, ask before you change it\n${STRONG}\n`;
  expect(() => createNode({ name: "a", secret })).toThrow(
    expect.objectContaining({ code: "ERR_KEY", message: expect.stringContaining("comment") }),
  );
});

test.each(["hex", "base64", "base64url"] as const)("random secrets in %s are not weak", (form) => {
  const weak: string[] = [];
  for (let seed = 0; seed < sized(1000, 10_000); seed++) {
    const random = createHash("sha256").update(String(seed)).digest().toString(form);
    weak.push(...[random, random.slice(0, 24)].filter((secret) => weaknessOf(secret)));
  }
  expect(weak).toEqual([]);
});

const REFUSAL = expect.objectContaining({
  code: "ERR_KEY",
  option: "secret",
  message: expect.stringMatching(/^(?!.*(?:horse|q0Xn)).*weak.*openssl rand.*"new,old"/u),
});

test.each([
  ["createNode", (secret: string) => createNode({ name: "a", secret })],
  ["createGossip", (secret: string) => createGossip({ secret })],
])("%s refuses a weak secret, except as the old secret of a rotation", async (_, create) => {
  expect(() => create(SENTENCE)).toThrow(REFUSAL);
  expect(() => create(`${SENTENCE},${STRONG}`)).toThrow(REFUSAL);
  await create(`${STRONG},${SENTENCE}`).stop();
});

test("a weak HEARSAY_SECRET is refused too", () => {
  vi.stubEnv("HEARSAY_SECRET", SENTENCE);
  expect(() => createNode({ discovery: ["127.0.0.1:1"], bind: "127.0.0.1:0" })).toThrow(REFUSAL);
});

test("a simulated node accepts a weak secret", () => {
  expect(new VirtualCluster().createNode({ name: "a", secret: SENTENCE }).name).toBe("a");
});
