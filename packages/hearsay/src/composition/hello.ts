/**
 * The first frame on a link, each way: the sender's name and address, and the channels that it
 * reads.
 * @module
 */
import { fixedBytes, Reader, record, text, uint16, Writer } from "../codec/index.ts";
import type { Field } from "../codec/index.ts";
import {
  addressBytes,
  addressPort,
  DecodeError,
  formatAddress,
  formatChannels,
  MAX_NAME_BYTES,
  parseChannels,
} from "../kernel/index.ts";
import type { Address, ChannelSet } from "../kernel/index.ts";

export interface Hello {
  readonly name: string;
  readonly address: Address;
  readonly channels: ChannelSet;
}

interface HelloRecord {
  readonly name: string;
  readonly ip: Uint8Array;
  readonly port: number;
  readonly channels: string;
}

/** Channels in a hello: the letters from a to z. */
const MAX_CHANNELS = 26;

/** New fields are added at the end; old nodes skip them. */
const HELLO: Field<HelloRecord> = record<HelloRecord>({
  name: text(MAX_NAME_BYTES),
  ip: fixedBytes(4, 16),
  port: uint16(),
  channels: text(MAX_CHANNELS),
});

export function writeHello(hello: Hello): Uint8Array {
  const value: HelloRecord = {
    name: hello.name,
    ip: addressBytes(hello.address),
    port: addressPort(hello.address),
    channels: formatChannels(hello.channels),
  };
  const bytes = new Uint8Array(HELLO.sizeOf(value));
  HELLO.write(new Writer(bytes, 0), value);
  return bytes;
}

/** @throws DecodeError when the bytes are not a hello with a name and an address */
export function readHello(bytes: Uint8Array): Hello {
  const { name, ip, port, channels } = HELLO.read(new Reader(bytes));
  const address = formatAddress(ip, port);
  if (name === "" || address === undefined || port === 0) {
    throw new DecodeError("malformed", "a hello without a name or an address");
  }
  return { name, address, channels: parseChannels(channels) };
}
