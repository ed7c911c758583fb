/** The messages that are coded by hand. */
import { expect, test } from "vitest";
import { encode } from "../../core/kernel/index.ts";
import { ANTI_ENTROPY_MESSAGES } from "./wire.ts";
import type { AntiEntropyMessage } from "./messages.ts";

test.each<[AntiEntropyMessage, number, number[]]>([
  [
    { type: "change", store: "s", delta: Uint8Array.of(9), reach: 2, ticket: 300 },
    0x94,
    [0xa1, 0x73, 0xa1, 9, 2, 0xcd, 1, 44],
  ],
  [{ type: "confirmed", store: "s", ticket: 3, replica: "h" }, 0x93, [0xa1, 0x73, 3, 0xa1, 0x68]],
])("$type is a record, to which a later version can add fields", (message, head, fields) => {
  const type = ANTI_ENTROPY_MESSAGES.find((one) => one.type === message.type)!;
  expect([...encode(type, message)]).toEqual([...type.prefix, head, ...fields]);
  for (const body of [Uint8Array.of(head, ...fields), Uint8Array.of(head + 1, ...fields, 0xc3)]) {
    expect(type.decode(body, 0, body.length)).toEqual(message);
  }
});
