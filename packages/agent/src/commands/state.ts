/**
 * `hearsay state`: the state of each member.
 * @module
 */
import { printable, printableValue } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand, wholeNumberFlag } from "./command.ts";
import type { AddCommand } from "./command.ts";
import { valueOf } from "./value.ts";

const MEMBERS_HEAD = ["MEMBER", "KEYS", "BYTES", "VERSION"] as const;

export const addState: AddCommand = (program, context) => {
  const state = program
    .command("state")
    .description("read the state of any member, and change this agent's state");

  clientCommand(state, "get", "print the value of a member's key")
    .argument("<member>", "name of the member")
    .argument("<key>")
    .option("--json", "print JSON")
    .action(async (member: string, key: string, flags: Flags) => {
      const agent = await context.client(flags);
      const result = await agent.memberKey(member, key);
      context.show(flags, result, printableValue(result.value));
    });

  clientCommand(state, "set", "set a key in this agent's state, which all members can read")
    .argument("<key>")
    .argument("<value>", "a JSON value; anything else is stored as a string")
    .option("--ttl-ms <ms>", "time in ms after which the key is deleted on all nodes")
    .option("--json", "print JSON")
    .action(async (key: string, value: string, flags: Flags) => {
      const ttlMs = wholeNumberFlag(flags, "ttlMs", 1);
      const agent = await context.client(flags);
      const result = await agent.setStateKey(key, valueOf(value), ttlMs);
      context.show(flags, result, `${printable(key)} of ${printable(result.member)} is set`);
    });

  clientCommand(state, "delete", "delete keys from this agent's state")
    .argument("<key...>")
    .option("--json", "print JSON")
    .action(async (keys: string[], flags: Flags) => {
      const agent = await context.client(flags);
      await context.showEach(flags, keys, async (key) => {
        const result = await agent.deleteStateKey(key);
        return [result, `${printable(key)} of ${printable(result.member)} is deleted`];
      });
    });

  clientCommand(state, "list", "list members with state, or the keys of one member")
    .argument("[member]", "name of the member")
    .option("--json", "print JSON")
    .action(async (member: string | undefined, flags: Flags) => {
      const agent = await context.client(flags);
      if (member !== undefined) {
        const { keys } = await agent.memberState(member);
        const rows = keys.map(({ key, value }) => [printable(key), printableValue(value)]);
        return context.showTable(flags, { member, keys }, ["KEY", "VALUE"], rows);
      }
      const { members } = await agent.stateMembers();
      const rows = members.map((one) => {
        return [printable(one.member), String(one.keys), String(one.bytes), String(one.version)];
      });
      await context.showTable(flags, { members }, MEMBERS_HEAD, rows);
    });

  clientCommand(state, "watch", "print changes of the members' state, until Ctrl-C")
    .argument("[member]", "name of the member (default: all members)")
    .option("--key <key>", "only this key")
    .option("--count <changes>", "exit after this many changes")
    .option("--json", "print one JSON object per line, as the API sends it")
    .action(async (member: string | undefined, flags: Flags) => {
      const { key } = flags;
      const watched = {
        ...(member !== undefined && { member }),
        ...(typeof key === "string" && { key }),
      };
      const { stateChangeLine } = await import("../output/state-change-line.ts");
      await context.follow(
        flags,
        (agent, stop) => agent.stateChanges(watched, stop),
        stateChangeLine,
      );
    });
};
