/** `--hide-secrets` with a real agent and real programs that print their environment. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Command, PROCESS_TEST_MS, PROGRAM, until } from "@hearsay/terminal/test/processes";
import { expect, onTestFinished, test } from "vitest";
import type { Ready } from "../test/agent-process.ts";

const SECRETS = {
  HEARSAY_SECRET: "marked-5f0c1e7a9b3d48c2a6e1f7b09d4c3a85",
  HEARSAY_HTTP_TOKEN: "marked-token-0123456789",
  HEARSAY_HTTP_APP_TOKEN: "marked-app-token-0123456789",
  HEARSAY_HTTP_READ_TOKEN: "marked-read-token-0123456789",
  HEARSAY_RPC_AUTH: "marked-rpc-key",
  SERF_RPC_AUTH: "marked-rpc-key",
};

function start(args: readonly string[], env: Record<string, string>): Command {
  const command = new Command(args, { ...SECRETS, OWN: "kept", ...env });
  onTestFinished(async () => {
    command.child.kill("SIGKILL");
    await command.ended;
  });
  return command;
}

test(
  "--hide-secrets withholds secrets from event handlers and from the programs of single, lock and handle",
  { timeout: PROCESS_TEST_MS },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "hearsay-hidden-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const [dump, tokenFile] = [join(folder, "dump"), join(folder, "token")];
    const own = ["--bind", "127.0.0.1:0", "--http", "127.0.0.1:0", "--preset", "wan"];
    const handler = ["--event-handler", `member-join=env > ${dump}`, "--rpc-addr", "127.0.0.1:0"];
    const agent = start(
      ["agent", "--name=a", ...own, ...handler, "--hide-secrets", "--ready-json"],
      {},
    );
    await agent.shows(/\n/u);
    const env = { HEARSAY_HTTP: (JSON.parse(agent.stdout) as Ready).http };
    const outputOf = async (args: string[], more = {}): Promise<string> => {
      const command = start(args, { ...env, ...more });
      expect(await command.ended, command.stderr).toMatchObject({ status: 0 });
      return command.stdout;
    };

    const handle = start(["handle", "h", "--hide-secrets", "--", "env"], env);
    await until(() => expect(handle.stderr).toContain("answering"));
    await until(() => expect(readFileSync(dump, "utf8")).toContain("SERF_EVENT"));
    const outputs = await Promise.all([
      readFileSync(dump, "utf8"),
      outputOf(["lock", "x", "--hide-secrets", "--", "env"]),
      outputOf(["single", "y", "--", "env"], { HEARSAY_HIDE_SECRETS: "true" }),
      outputOf(["request", "h", "--member", "a"]),
    ]);
    for (const output of outputs) {
      expect(output).toContain("OWN=kept");
      expect(output).not.toContain("marked-");
    }
    expect(outputs[1]).toMatch(/^HEARSAY_FENCING_TOKEN=\d+$/mu);
    const byDefault = await outputOf(["lock", "x", "--", "env"]);
    expect(byDefault).toContain(SECRETS.HEARSAY_HTTP_TOKEN);
    expect(byDefault).not.toContain(SECRETS.HEARSAY_SECRET);
    const shown = await outputOf(["lock", "x", "--", "env"], { HEARSAY_HIDE_SECRETS: "false" });
    expect(shown).toContain(SECRETS.HEARSAY_SECRET);

    // A program that calls hearsay needs a token of its own.
    const members = ["lock", "x", "--hide-secrets", "--", process.execPath, PROGRAM, "members"];
    const refused = start(members, env);
    expect(await refused.ended).toMatchObject({ status: 1 });
    expect(refused.stderr).toContain("token");
    writeFileSync(tokenFile, SECRETS.HEARSAY_HTTP_APP_TOKEN, { mode: 0o600 });
    expect(await outputOf([...members, "--http-token-file", tokenFile])).toContain("alive");
  },
);
