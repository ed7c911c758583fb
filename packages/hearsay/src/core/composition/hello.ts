/**
 * The hello, which is the first frame in each direction of a link. It contains the sender's name,
 * address, channels and release number.
 * @module
 */
import {
  bool,
  bytes,
  fixedBytes,
  optional,
  Reader,
  record,
  text,
  uint16,
  uint32,
  uint8,
  Writer,
} from "../codec/index.ts";
import type { Field } from "../codec/index.ts";
import {
  addressBytes,
  addressPort,
  announcedRelease,
  DecodeError,
  formatAddress,
  formatChannels,
  MAX_NAME_BYTES,
  MAX_PROCESS_ID_BYTES,
  parseChannels,
} from "../kernel/index.ts";
import type { Address, ChannelSet, ProcessIdentity } from "../kernel/index.ts";

export interface Hello {
  readonly name: string;
  readonly address: Address;
  readonly channels: ChannelSet;
  readonly release: number;
  /** The first frame of a session. Sending it with the hello saves a round trip. */
  readonly opening?: Uint8Array | undefined;
  /**
   * The identity of the sender's process. It is missing if the sender does not handle messages
   * about processes.
   */
  readonly identity?: ProcessIdentity | undefined;
}

interface HelloRecord {
  readonly name: string;
  readonly ip: Uint8Array;
  readonly port: number;
  readonly channels: string;
  /** Never read. It keeps the later fields at their positions. */
  readonly hasSessions: boolean;
  readonly opening: Uint8Array | undefined;
  readonly identity: ProcessIdentity | undefined;
  readonly release: number;
}

/** The maximum number of channels in a hello: the letters from a to z and from A to E. */
const MAX_CHANNELS = 31;
/**
 * The maximum size, in bytes, of the frame in a hello. Longer frames are invalid (`tooLarge`). The
 * current frame has 18 bytes, and the rest is reserved for later versions.
 */
const MAX_OPENING_BYTES = 256;

/** Add new fields at the end: nodes skip fields that they do not know. */
const HELLO: Field<HelloRecord> = record<HelloRecord>({
  name: text(MAX_NAME_BYTES),
  ip: fixedBytes(4, 16),
  port: uint16(),
  channels: text(MAX_CHANNELS),
  hasSessions: bool(),
  opening: bytes(MAX_OPENING_BYTES),
  identity: optional(
    record<ProcessIdentity>({ process: text(MAX_PROCESS_ID_BYTES), incarnation: uint32() }),
  ),
  release: uint8(),
});

export function writeHello(hello: Hello): Uint8Array {
  const value: HelloRecord = {
    name: hello.name,
    ip: addressBytes(hello.address),
    port: addressPort(hello.address),
    channels: formatChannels(hello.channels),
    hasSessions: true,
    opening: hello.opening,
    identity: hello.identity,
    release: hello.release,
  };
  const written = new Uint8Array(HELLO.sizeOf(value));
  HELLO.write(new Writer(written, 0), value);
  return written;
}

/** @throws DecodeError when the bytes are not a hello with a name and an address */
export function readHello(frame: Uint8Array): Hello {
  const read = HELLO.read(new Reader(frame));
  const { name, ip, port, opening, identity } = read;
  const address = formatAddress(ip, port);
  if (name === "" || address === undefined || port === 0) {
    throw new DecodeError("malformed", "a hello without a name or an address");
  }
  const channels = parseChannels(read.channels);
  const release = announcedRelease(channels, read.release);
  return { name, address, channels, release, opening, identity };
}
