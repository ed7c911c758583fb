import { describe, expect, test } from "vitest";
import { compress, encodeBase64, StreamReader } from "../codec/index.ts";
import { saveState } from "../kernel/index.ts";
import { encodeKeyAnswer, encodeKeyRequest } from "../../gossip/serf/protocol/index.ts";
import { clearBuffers, packetWithoutKeys, StreamKeyFilter, withoutKeys } from "./key-filter.ts";

/** All bytes are above those of msgpack headers and base64, so any of them shows a leak. */
const keyOf = (size: number): Uint8Array => Uint8Array.from({ length: size }, (_, i) => 0xe0 + i);
const textOf = (bytes: Uint8Array): string => String.fromCharCode(...bytes);
const inMessage = (payload: Uint8Array): Uint8Array => Uint8Array.of(8, 4, ...payload, 1, 2);

describe.each([16, 24, 32])("a key of %i bytes", (size) => {
  const key = keyOf(size);
  const base64 = encodeBase64(key);
  const answer = { result: true, message: "", keys: [base64, base64], primaryKey: base64 };

  describe.each([
    ["in a request", inMessage(encodeKeyRequest(key)), textOf(key)],
    ["in an answer", inMessage(encodeKeyAnswer(answer)), base64],
  ])("%s", (_, message, secret) => {
    const expected = textOf(message).replaceAll(secret, "A".repeat(secret.length));

    test("is overwritten in a copy, and nothing else is", () => {
      expect(textOf(withoutKeys(message))).toBe(expected);
      expect(textOf(message)).toContain(secret);
    });

    test("is overwritten in a compressed packet", () => {
      const packet = packetWithoutKeys(compress(message)) as Uint8Array;
      expect(textOf(packet.subarray(4))).toBe(expected);
    });

    test("is overwritten in a stream with chunks of any size", () => {
      for (let step = 1; step <= message.length; step++) {
        const stream = new StreamKeyFilter();
        let text = "";
        for (let at = 0; at < message.length; at += step) {
          text += textOf(stream.filter(message.subarray(at, at + step)) as Uint8Array);
        }
        expect([text, stream.isInKey]).toEqual([expected, false]);
      }
    });

    test("is withheld in a compressed stream", () => {
      expect(new StreamKeyFilter().filter(compress(message))).toBeUndefined();
    });

    test("does not remain in a reader that has consumed it", () => {
      const reader = new StreamReader(1024);
      reader.push(message);
      reader.take(message.length);
      reader.push(new Uint8Array(9));
      const saved = saveState(reader) as { buffer: Uint8Array };
      clearBuffers(saved);
      expect(saved.buffer.filter((byte) => byte !== 0)).toHaveLength(0);
    });
  });
});

test("other bytes are not copied", () => {
  const bytes = Uint8Array.of(0x81, 0xa3, 0x4b, 0x65, 0x79, 0xa2, 1, 2);
  expect(withoutKeys(bytes)).toBe(bytes);
});

test("a key is overwritten in a packet whose other part is damaged", () => {
  const key = keyOf(16);
  const message = inMessage(encodeKeyRequest(key));
  const part = compress(message);
  // A compound of two parts, of which the first is empty.
  const packet = Uint8Array.of(7, 2, 0, 0, 0, part.length, ...part);
  const filtered = packetWithoutKeys(packet) as Uint8Array;
  expect(textOf(filtered.subarray(4))).toBe(textOf(message).replace(textOf(key), "A".repeat(16)));
});
