import { expect, test } from "vitest";
import { compress } from "./compress.ts";
import { HANDSHAKE_MESSAGE_BYTES } from "./noise-handshake.ts";
import { isAckOf } from "./noise-offer.ts";
import { encodeUtf8 } from "./utf8.ts";

/** memberlist's ack with the `SeqNo` 0x81010101. */
const ACK = Uint8Array.of(2, 0x81, 0xa5, ...encodeUtf8("SeqNo"), 0xce, 0x81, 1, 1, 1);

test.each([
  ["plain", ACK],
  ["compressed", compress(ACK)],
])("a %s ack answers only its own offer", (_, ack) => {
  expect(isAckOf(new Uint8Array(HANDSHAKE_MESSAGE_BYTES).fill(1), ack)).toBe(true);
  expect(isAckOf(new Uint8Array(HANDSHAKE_MESSAGE_BYTES).fill(2), ack)).toBe(false);
});
