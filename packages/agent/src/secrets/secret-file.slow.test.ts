/** An agent and a program that get the same secret file form one cluster. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNode } from "hearsay";
import { expect, onTestFinished, test, vi } from "vitest";
import { readSecret } from "./secret.ts";

/** Two lines, as from `openssl rand -base64 64` on Windows. */
const TEXT = "Vb8nQ1xw5TzKc7Lr0HsYd3Ge\r\np4JmU9aFi6RoXe2N\r\n";

test.each([
  ["UTF-8", Buffer.from(TEXT)],
  ["UTF-8 with a byte-order mark", Buffer.from(`\uFEFF${TEXT}`)],
])("with a file in %s, the first join succeeds without an alarm", async (_, bytes) => {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-secret-"));
  const secretFile = join(folder, "secret");
  writeFileSync(secretFile, bytes);
  vi.stubEnv("HEARSAY_SECRET", undefined);
  vi.stubEnv("HEARSAY_SECRET_FILE", secretFile);
  const bind = "127.0.0.1:0";
  const agent = createNode({ name: "agent", bind, secret: readSecret({ secretFile }).secret });
  const program = createNode({ name: "program", bind, discovery: () => Promise.resolve([]) });
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await Promise.all([agent.stop(), program.stop()]);
    rmSync(folder, { recursive: true });
  });
  const codes: string[] = [];
  for (const node of [agent, program]) node.on("trouble", ({ error }) => codes.push(error.code));
  await Promise.all([agent.start(), program.start()]);
  await program.join([agent.address]);
  expect(program.members().map(({ name }) => name)).toContain("agent");
  expect(codes).not.toContain("ERR_STRANGER");
});
