/**
 * `hearsay publish`.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import type { Input } from "@hearsay/terminal";
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

export const addPublish: AddCommand = (program, context) => {
  clientCommand(program, "publish", "publish a message to all subscribers of a topic")
    .argument("<topic>", "name of the topic")
    .argument(
      "[text...]",
      "the message; several words are joined with spaces (default: standard input)",
    )
    .option("--file <file>", "publish the bytes of a file instead")
    .option("--json", "print JSON")
    .action(async (topic: string, words: string[], flags: Flags) => {
      const text = words.length === 0 ? undefined : words.join(" ");
      const payload = await payloadOf(text, flags["file"], context.terminal.stdin);
      const agent = await context.client(flags);
      const result = await agent.publish(topic, payload);
      context.show(flags, result, `published ${result.bytes} bytes on ${printable(topic)}`);
    });
};

/** @throws UsageError */
async function payloadOf(
  text: string | undefined,
  file: unknown,
  stdin: Input,
): Promise<Uint8Array> {
  if (text !== undefined && file !== undefined) {
    throw new UsageError("publish: expected a message or --file, got both");
  }
  if (text !== undefined) return Buffer.from(text);
  const { MAX_PUBLICATION_BYTES } = await import("../http/routes/topic-routes.ts");
  if (typeof file === "string") {
    const { readUpTo } = await import("../files/bounded-read.ts");
    try {
      return readUpTo("--file", file, MAX_PUBLICATION_BYTES);
    } catch (error) {
      if (error instanceof UsageError) throw error;
      throw new UsageError(`--file: ${(error as Error).message}`);
    }
  }
  if (stdin.isTTY === true) {
    throw new UsageError(
      "publish: expected a message as an argument, in --file or on standard input",
    );
  }
  const pieces: Buffer[] = [];
  let bytes = 0;
  for await (const piece of stdin) {
    const chunk = Buffer.from(piece as string);
    bytes += chunk.length;
    if (bytes > MAX_PUBLICATION_BYTES) {
      throw new UsageError(`standard input: expected at most ${MAX_PUBLICATION_BYTES} bytes`);
    }
    pieces.push(chunk);
  }
  return Buffer.concat(pieces);
}
