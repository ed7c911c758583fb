/**
 * `hearsay decode`.
 * @module
 */
import type { Flags } from "../configuration/option-sources.ts";
import { DECODE_OPTIONS } from "../configuration/options.ts";
import { addOptions } from "./command.ts";
import type { AddCommand } from "./command.ts";

const HELP = `
Packets are arguments, lines of a file, or lines on standard input; "#" begins a comment. Each packet prints one line of
JSON. Every layer is an object with a type; the next layer is in "inner", or several are in "parts". Bytes are
{"$hex":"..."}. A packet that cannot be decoded gives {"error":{"code","message"}}, and exit status 1.

--stream: the responding side does not repeat the cluster label, so pass it with --label.
--key: the output has keyUsed and plaintextHex, which are as secret as the key.

Example:
  hearsay decode 0082a44e6f6465a26e31a55365714e6f01`;

export const addDecode: AddCommand = (program, context) => {
  const command = program
    .command("decode")
    .description("show the content of packets, layer by layer, as JSON")
    .argument("[hex...]", "packets in hex")
    .addHelpText("after", HELP);
  addOptions(command, DECODE_OPTIONS).action(async (packets: string[], flags: Flags) => {
    const { decodeSettings } = await import("../configuration/settings.ts");
    const { runDecode } = await import("../decode/run.ts");
    const settings = decodeSettings(flags, context.terminal.env);
    context.end(await runDecode(packets, settings, context.terminal));
  });
};
