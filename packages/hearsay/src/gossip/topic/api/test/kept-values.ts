/** Publishes bytes that fill the logs several times, and checks the values that subscribers keep. */
import { bytesEncoding } from "../../../../runtime/encoding/topic-encoding.ts";
import type { TopicEncoding } from "../../../../runtime/encoding/topic-encoding.ts";
import type { Topic } from "../topic.ts";

/** The limits of a log that reuses its memory after a few messages. */
export const SHORT_LOG = { maxBytes: 1 << 20 } as const;

/** A subscriber with the second encoding keeps views of the node's buffers. */
export const ENCODINGS: readonly TopicEncoding<Uint8Array>[] = [
  bytesEncoding,
  { ...bytesEncoding, takesViews: true },
];

/** These sizes reach each kind of buffer: slabs, shared and large pages, and split frames. */
const SIZES = [1, 100, 1024, 5000, 30_000, 65_536, 65_536, 131_000];

const sizeOf = (index: number): number => SIZES[index % SIZES.length] as number;

/** Returns the message with this index. */
export const valueOf = (index: number): Uint8Array => new Uint8Array(sizeOf(index)).fill(index);

/** Publishes the messages from `first` to before `end`, from one buffer that is overwritten. */
export async function publishRange(
  topic: Topic<Uint8Array>,
  first: number,
  end: number,
): Promise<void> {
  const buffer = new Uint8Array(Math.max(...SIZES));
  for (let index = first; index < end; index++) {
    const published = topic.publish(buffer.subarray(0, sizeOf(index)).fill(index));
    buffer.fill(0xff);
    await published;
  }
}

/** Returns the array to which every value of the topic is added. */
export function keepValues(topic: Topic<Uint8Array>): Uint8Array[] {
  const values: Uint8Array[] = [];
  topic.subscribe(({ value }) => void values.push(value), { onMissed: () => {} });
  return values;
}

/** Returns the sorted indexes of the messages, with -1 for each value that is damaged or pins too much. */
export function indexesOf(values: readonly Uint8Array[]): number[] {
  const indexOf = (value: Uint8Array): number => {
    const index = value[0] as number;
    if (index === undefined || value.buffer.byteLength - value.length > 64 << 10) return -1;
    return Buffer.alloc(sizeOf(index), index).equals(value) ? index : -1;
  };
  return values.map(indexOf).sort((a, b) => a - b);
}

export const range = (first: number, end: number): number[] =>
  Array.from({ length: end - first }, (_, i) => first + i);
