import { createHash } from "node:crypto";
import { afterEach, expect, test, vi } from "vitest";
import { createNode } from "../../entry/index.ts";
import { weaknessOf } from "./weak-secret.ts";

const STRONG = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";
const SENTENCE = "correct horse battery staple";

afterEach(() => vi.restoreAllMocks());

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

test("a comment above a secret is reported, and never becomes a secret of its own", () => {
  expect(weaknessOf(`# prod\n${STRONG}`)).toContain("comment");
  const secret = `# Secret of the production cluster, ask before you change it\n${STRONG}\n`;
  expect(() => createNode({ name: "a", secret })).toThrow(
    expect.objectContaining({ code: "ERR_KEY", message: expect.stringContaining("comment") }),
  );
});

test.each(["hex", "base64", "base64url"] as const)("random secrets in %s are not weak", (form) => {
  const weak: string[] = [];
  for (let seed = 0; seed < 10_000; seed++) {
    const random = createHash("sha256").update(String(seed)).digest().toString(form);
    weak.push(...[random, random.slice(0, 24)].filter((secret) => weaknessOf(secret)));
  }
  expect(weak).toEqual([]);
});

test("a weak secret gets a warning with a code and a remedy, which does not show the secret", () => {
  const emit = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  createNode({ name: "a", secret: STRONG });
  expect(emit).not.toHaveBeenCalled();
  createNode({ name: "a", secret: SENTENCE });
  createNode({ name: "a", secret: `${STRONG},${"x".repeat(24)}` });
  const details = { type: "HearsayWarning", code: "HEARSAY_SECRET_WEAK" };
  expect(emit.mock.calls).toEqual([
    [expect.stringMatching(/^the secret is weak.*openssl rand/u), details],
    [expect.stringMatching(/^the old secret is weak.*Remove/u), details],
  ]);
  expect(JSON.stringify(emit.mock.calls)).not.toMatch(/horse|xxx|q0Xn/u);
});

test("a node with a logger gets the warning there, also for HEARSAY_SECRET", async () => {
  const emit = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  const logger = {
    debug: vi.fn<() => void>(),
    info: vi.fn<() => void>(),
    warn: vi.fn<() => void>(),
    error: vi.fn<() => void>(),
  };
  vi.stubEnv("HEARSAY_SECRET", SENTENCE);
  try {
    await createNode({ discovery: ["127.0.0.1:1"], bind: "127.0.0.1:0", logger }).close();
  } finally {
    vi.unstubAllEnvs();
  }
  expect(logger.warn).toHaveBeenCalledWith({ code: "HEARSAY_SECRET_WEAK" }, expect.any(String));
  expect(emit).not.toHaveBeenCalled();
});
