/**
 * The envelope of a stream: a label before the dialer's data, and encryption in both directions.
 * @see stream-opener.ts, stream-sealer.ts, docs/encryption.md
 * @module
 */
import type { DecodeError } from "../kernel/index.ts";
import type { Field } from "./field.ts";
import { NO_BYTES, text } from "./field.ts";
import { NO_LABEL } from "./label.ts";
import type { LabelRule } from "./label.ts";
import type { Sealing } from "./sealed-envelope.ts";
import { StreamOpener } from "./stream-opener.ts";
import type { UnopenedBytes } from "./stream-opener.ts";
import { StreamSealer } from "./stream-sealer.ts";
import type { StreamRole } from "./stream-format.ts";
import { named, struct } from "./struct.ts";
import { TYPE_BYTE } from "./type-byte.ts";
import { Writer } from "./writer.ts";

const ERROR: Field<{ readonly error: string }> = struct<{ readonly error: string }>({
  error: named("Error", text(1024)),
});

/** A label if there is one, encryption if there are keys: the same for all streams of a node. */
export class StreamEnvelope {
  readonly #rule: LabelRule;
  readonly #sealing: Sealing | undefined;
  readonly #unopened: UnopenedBytes = { count: 0 };

  constructor(rule: LabelRule = NO_LABEL, sealing?: Sealing) {
    this.#rule = rule;
    this.#sealing = sealing;
  }

  /** Whether streams have neither label nor encryption. */
  get isPlain(): boolean {
    return this.#sealing === undefined && this.#rule.label.length === 0;
  }

  /** Begins a stream. */
  begin(role: StreamRole): WrappedStream {
    return new WrappedStream(role, this.#rule, this.#sealing, this.#unopened);
  }
}

/** The envelope of one stream, both directions. */
export class WrappedStream {
  readonly #opener: StreamOpener;
  readonly #sealer: StreamSealer;

  /** Made by `StreamEnvelope`. */
  constructor(
    role: StreamRole,
    rule: LabelRule,
    sealing: Sealing | undefined,
    unopened: UnopenedBytes,
  ) {
    const sent = () => (role === "dialer" ? this.#sealer.sent : undefined);
    const received = () => (role === "acceptor" ? this.#opener.received : undefined);
    this.#opener = new StreamOpener(role, rule, sealing, sent, unopened);
    this.#sealer = new StreamSealer(role, rule.label, sealing, received);
  }

  /**
   * The plaintext that `chunk` completes, which may be a view of it. Empty while a frame is
   * incomplete.
   * @throws DecodeError
   */
  open(chunk: Uint8Array): Uint8Array {
    return this.#opener.open(chunk);
  }

  /**
   * The other side has ended.
   * @throws DecodeError `truncated` if its last frame is missing
   */
  ended(): void {
    this.#opener.ended();
  }

  /**
   * The data to send for `bytes`, which must not change afterwards. Empty while a frame is being
   * collected. `undefined` if the frame is too large: abort the stream then.
   */
  seal(bytes: Uint8Array): Uint8Array | undefined {
    return this.#sealer.seal(bytes);
  }

  /** The data to send before closing; often empty. */
  finish(): Uint8Array {
    return this.#sealer.finish();
  }

  /** The message for the other side, if there is one, before the stream is closed for `error`. */
  refuse(error: DecodeError): Uint8Array {
    if (!this.#opener.isAnswerable || this.#sealer.sent !== undefined) return NO_BYTES;
    const value = { error: error.message };
    const writer = new Writer(new Uint8Array(1 + ERROR.sizeOf(value)));
    writer.uint8(TYPE_BYTE.err);
    ERROR.write(writer, value);
    return this.#sealer.seal(writer.bytes) ?? NO_BYTES;
  }

  /** The stream is gone. */
  close(): void {
    this.#opener.close();
  }
}
