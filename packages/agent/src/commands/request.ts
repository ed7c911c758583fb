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

const HANDLE_HELP = `
The program runs once for each request, with HEARSAY_REQUEST_KEY and HEARSAY_REQUEST_FROM in its environment. Its
standard output is the response. A background process that it starts keeps running, and delays the response by at most
0.2 s.`;

export const addRequests: AddCommand = (program, context) => {
  clientCommand(
    program,
    "request",
    "send a request to the owner of a key or to a member, and print the response",
  )
    .argument("<name>", "name of the request")
    .argument("[value]", "a JSON value; anything else is sent as a string")
    .option("--key <key>", "send the request to the member that owns this key")
    .option("--member <name>", "send the request to this member")
    .option("--timeout <seconds>", "how long to wait (default: 10)")
    .option("--retry", "retry if the member fails; the handler may then run twice")
    .option("--json", "print JSON")
    .action(async (name: string, text: string | undefined, flags: Flags) => {
      const { key, member, retry } = flags;
      if ((key === undefined) === (member === undefined)) {
        throw new UsageError("request: expected either --key or --member");
      }
      // The default timeout is long enough for a failover, and short enough for a person to wait.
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
    .argument(
      "<program...>",
      "after --, a program that reads the request's value from standard input",
    )
    .addHelpText("after", HANDLE_HELP)
    .action(async (name: string, command: string[], flags: Flags) => {
      const env = await programEnvironment(flags, context.terminal.env);
      const agent = await context.client(flags);
      const { runAnswering } = await import("../client/answering.ts");
      const bodyOf = (output: string): object => jsonBody(valueOf(output.replace(/\n$/u, "")));
      const answering = { name, command, env, bodyOf };
      await untilSignal((stop) => runAnswering(agent, answering, context.terminal, stop));
    });
};
