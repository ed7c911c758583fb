/**
 * `hearsay keys`: lists and rotates the cluster's encryption keys on one agent.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { readLines } from "@hearsay/terminal/lines";
import type { KeysJson } from "../answers/keys.ts";
import type { AgentClient } from "../client/agent-client.ts";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

const HELP = `
A key is identified by its fingerprint, the first 16 hex digits of its SHA-256. Without KEY, the key is read from standard
input, so that other users of this machine cannot see it.

To rotate a key, complete each step on every agent before you start the next step:
  hearsay keygen > new.key
  hearsay keys install < new.key
  hearsay keys use < new.key
  hearsay keys remove OLD-FINGERPRINT

An agent with a secret refuses these steps. Change its secret instead: deploy HEARSAY_SECRET=new,old everywhere, then
HEARSAY_SECRET=new.`;

/**
 * The maximum length of a line that a command reads as a key. The longest key has 44 characters.
 */
const MAX_KEY_LINE_CHARS = 256;

type Change = (agent: AgentClient, key: string) => Promise<KeysJson>;

export const addKeys: AddCommand = (program, context) => {
  const keys = program
    .command("keys")
    .description("list and rotate the agent's encryption keys while the cluster runs")
    .addHelpText("after", HELP);

  const show = async (flags: Flags, { keys: list }: KeysJson): Promise<void> => {
    if (list.length === 0) return context.show(flags, { keys: list }, "the agent does not encrypt");
    const rows = list.map(({ fingerprint, bytes, primary }) => {
      return [fingerprint, String(8 * bytes), primary ? "encrypts and reads" : "reads"];
    });
    await context.showTable(flags, { keys: list }, ["FINGERPRINT", "BITS", "USE"], rows);
  };

  const list = "list the fingerprints of the keys; the primary key encrypts";
  clientCommand(keys, "list", list, { isDefault: true })
    .option("--json", "print JSON")
    .action(async (flags: Flags) => {
      const agent = await context.client(flags);
      await show(flags, await agent.keys());
    });

  const changes: [usage: string, description: string, change: Change][] = [
    ["install [key]", "add a key for decryption", install],
    ["use [key]", "make this key, or the key with this fingerprint, the primary key", use],
    ["remove [key]", "remove a key, given as the key or its fingerprint", remove],
  ];
  for (const [usage, description, change] of changes) {
    clientCommand(keys, usage, description)
      .option("--json", "print JSON")
      .action(async (given: string | undefined, flags: Flags) => {
        const key = given ?? (await firstLine(context.terminal));
        const agent = await context.client(flags);
        await show(flags, await change(agent, key));
      });
  }
};

const install: Change = async (agent, key) => {
  const { isKey, KEY_RULE } = await import("../secrets/key-text.ts");
  if (!isKey(key)) throw new UsageError(`key: expected ${KEY_RULE}`);
  return agent.installKey(key);
};

const use: Change = async (agent, key) => agent.useKey(await asFingerprint(key));

const remove: Change = async (agent, key) => agent.removeKey(await asFingerprint(key));

/**
 * Converts a key to its fingerprint. The agent already has the key, so there is no need to send the
 * secret again.
 */
async function asFingerprint(text: string): Promise<string> {
  const { fingerprintOf, isFingerprint, isKey } = await import("../secrets/key-text.ts");
  if (isFingerprint(text)) return text;
  if (isKey(text)) return fingerprintOf(text);
  throw new UsageError("key: expected a fingerprint, 16 hex digits, or the key itself");
}

async function firstLine({ stdin }: Terminal): Promise<string> {
  for await (const line of readLines("standard input", stdin, MAX_KEY_LINE_CHARS)) {
    if (line !== undefined && line.trim() !== "") return line.trim();
  }
  throw new UsageError("key: expected a key as an argument or on standard input, got none");
}
