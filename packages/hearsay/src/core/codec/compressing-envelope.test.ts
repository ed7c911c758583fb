import { expect, test } from "vitest";
import { CompressingEnvelope } from "./compressing-envelope.ts";
import { crc32 } from "./crc32.ts";
import { PlainEnvelope } from "./envelope.ts";

test.each([false, true])("`sizeOf` is the size without compression; checksum: %s", (checksum) => {
  const envelope = new CompressingEnvelope(new PlainEnvelope(crc32));
  const sealedSize = (packet: Uint8Array): number => {
    const start = envelope.headroomBytes;
    const buffer = new Uint8Array(start + packet.length + envelope.overheadBytes);
    buffer.set(packet, start);
    return envelope.seal(buffer, start, start + packet.length, checksum).length;
  };
  const size = envelope.sizeOf(200, checksum);
  expect(sealedSize(Uint8Array.from({ length: 200 }, (_, i) => i))).toBe(size);
  expect(sealedSize(new Uint8Array(200))).toBeLessThan(size / 2);
});
