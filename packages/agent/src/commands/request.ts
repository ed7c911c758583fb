/**
 * `hearsay request` and `hearsay handle`.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { addOptions, clientCommand, untilSignal } from "./command.ts";
import type { AddCommand } from "./command.ts";
import { callsOf, jsonBody, msFlag } from "./held-options.ts";
import { HIDE_SECRETS_OPTIONS, programEnvironment } from "./hide-secrets.ts";
import { valueOf } from "./value.ts";

export const addRequests: AddCommand = (program, context) => {
  clientCommand(program, "request", "ask the owner of a key, or a member, and print its answer")
    .argument("<name>", "name of the request")
    .argument("[value]", "JSON, or else text")
    .option("--key <key>", "ask the member that owns this key")
    .option("--member <name>", "ask this member")
    .option("--timeout <seconds>", "how long to wait (default: 10)")
    .option("--retry", "ask again if a member was lost; the handler may run twice")
    .option("--json", "print JSON")
    .action(async (name: string, text: string | undefined, flags: Flags) => {
      const { key, member, retry } = flags;
      if ((key === undefined) === (member === undefined)) {
        throw new UsageError("request: expected either --key or --member");
      }
      // Time for a failover, and short enough for a person to wait.
      const query = { key, member, retry, timeoutMs: msFlag(flags, "timeout") ?? 10_000 };
      const body = text === undefined ? undefined : jsonBody(valueOf(text));
      const result = await (await callsOf(context.client(flags))).request(name, query, body);
      const { value = "", bytes } = result;
      const answer = bytes === undefined ? value : Buffer.from(bytes, "base64").toString();
      const shown = typeof answer === "string" ? answer : JSON.stringify(answer);
      context.show(flags, result, shown.split("\n").map(printable).join("\n"));
    });
  const description = "answer requests with the output of a program, until Ctrl-C";
  addOptions(clientCommand(program, "handle", description), HIDE_SECRETS_OPTIONS)
    .argument("<name>", "name of the requests")
    .argument("<program...>", "after --, a program that reads the value from its input")
    .action(async (name: string, command: string[], flags: Flags) => {
      const env = await programEnvironment(flags, context.terminal.env);
      const agent = await context.client(flags);
      const { runAnswering } = await import("../client/answering.ts");
      const bodyOf = (output: string): object => jsonBody(valueOf(output.replace(/\n$/u, "")));
      const answering = { name, command, env, bodyOf };
      await untilSignal((stop) => runAnswering(agent, answering, context.terminal, stop));
    });
};
