import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { keysSchema } from "../answers/keys.ts";
import { fingerprintOf } from "../secrets/key-text.ts";
import { Command, memberStates, PROCESS_TEST_MS, until } from "@hearsay/terminal/test/processes";

const OLD = Buffer.alloc(16, 1).toString("base64");
const NEW = Buffer.alloc(32, 2).toString("base64");

const commands: Command[] = [];
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "hearsay-rotation-"));
});

afterEach(async () => {
  for (const command of commands.splice(0)) {
    command.child.kill("SIGKILL");
    await command.ended;
  }
  rmSync(folder, { recursive: true });
});

interface Agent {
  readonly process: Command;
  readonly address: string;
  readonly http: string;
}

/** The key goes through the environment, as it should. */
async function startAgent(name: string, key: string, ...more: string[]): Promise<Agent> {
  const own = ["--name", name, "--bind", "127.0.0.1:0", "--http", "127.0.0.1:0"];
  const common = ["--ready-json", "--log-level", "debug", "--label", "dc1", "--http-open"];
  const process = new Command(["agent", ...own, ...common, ...more], { HEARSAY_ENCRYPT: key });
  commands.push(process);
  await process.shows(/\n/u);
  const { address, http } = JSON.parse(process.stdout) as { address: string; http: string };
  return { process, address, http };
}

async function ask(agent: Agent, ...args: string[]): Promise<Command> {
  const command = new Command([...args, "--http", agent.http]);
  const { status } = await command.ended;
  expect(status, command.stderr).toBe(0);
  return command;
}

async function fingerprints(agent: Agent): Promise<string[]> {
  const { stdout } = await ask(agent, "keys", "list", "--json");
  return keysSchema.parse(JSON.parse(stdout)).keys.map(({ fingerprint }) => fingerprint);
}

async function packetsReceived({ http }: Agent): Promise<number> {
  const metrics = await (await fetch(`http://${http}/metrics`)).text();
  return Number(/^hearsay_packets_received_total (\d+)$/mu.exec(metrics)?.[1]);
}

/**
 * On a busy machine any member may be suspected for a moment. The monitor shows whether one was
 * declared dead.
 */
function agree(agent: Agent): Promise<void> {
  return until(async () =>
    expect(await memberStates(agent.http)).toEqual({ a: "alive", b: "alive" }),
  );
}

describe("two encrypted agents", () => {
  it(
    "keep each other alive while their key is replaced",
    { timeout: PROCESS_TEST_MS },
    async () => {
      const keyring = join(folder, "keyring.json");
      const a = await startAgent("a", OLD, "--keyring", keyring);
      const b = await startAgent("b", OLD, "--join", a.address);
      for (const agent of [a, b]) await agree(agent);

      const watched = [a, b].map(
        (agent) => new Command(["monitor", "--json", "--http", agent.http]),
      );
      commands.push(...watched);
      for (const monitor of watched) await monitor.shows(/"members"/u);

      const step = async (...args: string[]): Promise<void> => {
        for (const agent of [a, b]) {
          await ask(agent, "keys", ...args);
          await agree(agent);
        }
      };
      await step("install", NEW);
      await step("use", fingerprintOf(NEW));
      await step("remove", OLD);
      for (const agent of [a, b]) expect(await fingerprints(agent)).toEqual([fingerprintOf(NEW)]);

      // After some more probes they still see each other. A node with only the old key receives
      // nothing.
      for (const agent of [a, b]) {
        const before = await packetsReceived(agent);
        await until(async () => expect(await packetsReceived(agent)).toBeGreaterThan(before + 2));
      }
      for (const agent of [a, b]) await agree(agent);
      const outsider = await startAgent("c", OLD);
      const joining = new Command(["join", a.address, "--http", outsider.http]);
      expect((await joining.ended).status).toBe(1);

      for (const monitor of watched) {
        monitor.child.kill("SIGINT");
        expect(await monitor.ended).toEqual({ status: 0, signal: null });
        const lines = monitor.stdout.trimEnd().split("\n");
        const types = lines.map((line) => (JSON.parse(line) as { type: string }).type);
        expect(types).not.toContain("fail");
      }
      expect(JSON.parse(readFileSync(keyring, "utf8"))).toEqual([NEW]);
      expect(statSync(keyring).mode & 0o777).toBe(0o600);
      for (const { process } of [a, b, outsider]) {
        for (const key of [OLD, NEW]) expect(process.stdout + process.stderr).not.toContain(key);
      }
    },
  );

  it("go over to encryption while they run", { timeout: PROCESS_TEST_MS }, async () => {
    const a = await startAgent("a", "", "--secret", "false");
    const strict = await startAgent("s", NEW);
    const refused = new Command(["join", a.address, "--http", strict.http]);
    expect((await refused.ended).status).toBe(1);
    // Round 1 reads encrypted packets and still sends plain ones. Round 2 sends encrypted ones,
    // which nodes before round 1 cannot read.
    const lenient = ["--verify-incoming", "false", "--verify-outgoing", "false"];
    const b = await startAgent("b", NEW, ...lenient, "--join", a.address);
    for (const agent of [a, b]) await agree(agent);
  });

  it("an agent comes back with the keys that it had", { timeout: PROCESS_TEST_MS }, async () => {
    const keyring = join(folder, "keyring.json");
    const a = await startAgent("a", OLD, "--keyring", keyring);
    await ask(a, "keys", "install", NEW);
    await ask(a, "keys", "use", NEW);
    a.process.child.kill("SIGTERM");
    await a.process.ended;
    const again = await startAgent("a", OLD, "--keyring", keyring);
    expect(await fingerprints(again)).toEqual([fingerprintOf(NEW), fingerprintOf(OLD)]);
  });
});
