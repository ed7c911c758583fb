/** A message of any size, for tests of queues and packets. */
import type { Message, MessageType } from "../../kernel/index.ts";

export interface Update extends Message {
  readonly type: "news";
  readonly label: string;
  readonly size: number;
}

export const UPDATE: MessageType<Update> = {
  type: "news",
  prefix: [99],
  sizeOf: ({ size }) => size,
  encodeInto: ({ size }, target, offset) => {
    target[offset] = 99;
    return offset + size;
  },
  decode: () => ({ type: "news", label: "decoded", size: 1 }),
};

export function update(label: string, size: number): Update {
  return { type: "news", label, size };
}

export const CODECS: ReadonlyMap<string, MessageType> = new Map([[UPDATE.type, UPDATE]]);
