/**
 * Records the inputs and effects between a host and its machine.
 *
 *     host ── input ──▶ Recorder ──▶ machine
 *       ▲                  │ ▲           │
 *       └──── effects ─────┼─┴───────────┘
 *                          ▼
 *     sink    head · state · input · input · …     starts over with a new state after `maxBytes`
 *
 * A host that does not record has no recorder, and therefore no overhead.
 * @module
 */
import { NO_BYTES } from "../codec/index.ts";
import type { NodeEffects, NodeInput, NodeMachine, PeerTable } from "../composition/index.ts";
import { option, optionError, optionTable } from "../kernel/index.ts";
import type {
  Address,
  Instant,
  OptionTable,
  Rng,
  Saved,
  Sfc32,
  StreamId,
} from "../kernel/index.ts";
import type { Answers } from "./answers.ts";
import { lineOf, RECORDING_VERSION, shapeOf } from "./format.ts";
import type { HeadRecord, InputRecord, StateRecord } from "./format.ts";
import { clearBuffers, packetWithoutKeys } from "./key-filter.ts";
import { DEFAULT_RECORDING_BYTES } from "./limits.ts";
import { packetBytes, Outputs } from "./outputs.ts";

/** The destination of a recording. Neither method may throw. */
export interface RecordingSink {
  /**
   * Announces that the next `write` starts a new recording. Keep the previous recording until the
   * text of that `write` is safely stored.
   */
  begin(): void;
  /** Writes whole lines. */
  write(text: string): void;
}

/** Options of a node's recording. */
export interface RecordingOptions {
  /** Where the recording is written. */
  readonly sink: RecordingSink;
  /**
   * The number of characters of inputs after which the recording starts over. The initial state
   * does not count.
   * @default 64 Mi
   */
  readonly maxBytes?: number;
  /**
   * Whether outputs are stored in full, in addition to their lengths and checksums. Inputs are
   * always stored in full.
   * @default false
   */
  readonly payloads?: boolean;
  /** Metadata for readers of the recording. @default none */
  readonly about?: Readonly<Record<string, string>>;
}

export const RECORDING_OPTIONS: OptionTable<RecordingOptions> = optionTable<RecordingOptions>(
  {
    sink: option.unchecked("an object with methods begin and write", undefined as never),
    maxBytes: option.integer(0x1_0000, 0x4000_0000, DEFAULT_RECORDING_BYTES),
    payloads: option.unchecked("true or false", false),
    about: option.unchecked("an object of strings", undefined),
  },
  {
    group: "recording",
    isQualified: true,
    needsObject: true,
    // `sink` has no default, so the check also runs if it is missing.
    check({ sink }) {
      if (typeof sink?.begin === "function" && typeof sink.write === "function") return;
      throw optionError("recording.sink", RECORDING_OPTIONS.rows.sink.expected, sink);
    },
  },
);

/** The node to record. */
export interface RecordedNode {
  readonly machine: NodeMachine;
  readonly peers: PeerTable;
  /** The source of randomness. Only the machine may use it. */
  readonly rng: Sfc32;
  readonly answers: Answers;
  /** The options needed to create the same machine. */
  readonly config: Saved;
}

export class Recorder {
  readonly #node: RecordedNode;
  readonly #sink: RecordingSink;
  readonly #head: HeadRecord;
  readonly #maxBytes: number;
  readonly #outputs: Outputs;
  /** Characters of inputs since the last state. */
  #written = Infinity;

  /** @throws HearsayError `ERR_STATE` if a tenant of the machine cannot be saved */
  constructor(node: RecordedNode, options: RecordingOptions) {
    // Save once, so that a tenant that cannot be saved causes an error here and not at the first
    // input.
    node.machine.save();
    this.#node = node;
    this.#sink = options.sink;
    this.#maxBytes = options.maxBytes ?? DEFAULT_RECORDING_BYTES;
    this.#outputs = new Outputs(options.payloads ?? false);
    this.#head = headOf("node", node.config, options.about);
  }

  /**
   * Handles and records one input. The machine uses the recorded source of randomness, not the
   * host's.
   */
  handle(input: NodeInput, now: Instant, _hosts: Rng, host: NodeEffects): void {
    if (this.#written > this.#maxBytes && !this.#outputs.isInKey) this.#begin(now);
    const { machine, answers, rng } = this.#node;
    const { record, failure } = handled(machine, input, now, rng, answers, this.#outputs, host);
    const line = lineOf(record);
    this.#written += line.length;
    this.#sink.write(line);
    if (failure !== undefined) throw failure.error;
  }

  #begin(at: Instant): void {
    this.#sink.begin();
    this.#sink.write(lineOf(this.#head) + lineOf(stateOf(this.#node, at)));
    this.#written = 0;
  }
}

/** Makes the first line of a recording. */
export function headOf(
  kind: HeadRecord["kind"],
  config: Saved,
  about: Readonly<Record<string, string>> = {},
): HeadRecord {
  return { record: "head", version: RECORDING_VERSION, kind, config, about };
}

/** The state of a node, as a line of a recording. */
export function stateOf(
  { machine, peers, rng }: Pick<RecordedNode, "machine" | "peers" | "rng">,
  at: Instant,
): StateRecord {
  const node = machine.save();
  clearBuffers(node);
  const shape = shapeOf(node);
  return { record: "state", at, shape, rng: rng.save(), peers: peers.save(), node };
}

/** Runs one input. Returns its record, and the error if the machine threw one. */
export function handled(
  machine: NodeMachine,
  input: NodeInput,
  now: Instant,
  rng: Rng,
  answers: Pick<Answers, "take">,
  outputs: Outputs,
  host?: NodeEffects,
): { readonly record: InputRecord; readonly failure?: { readonly error: unknown } } {
  outputs.begin(host);
  const plain = recordedInput(input, outputs);
  let failure: { readonly error: unknown } | undefined;
  try {
    machine.handle(input, now, rng, outputs);
  } catch (error) {
    failure = { error };
  }
  const answered = answers.take();
  const record: InputRecord = {
    record: "input",
    at: now,
    ...plain,
    ...(answered.length > 0 && { answers: answered }),
    out: outputs.take(),
    ...(failure !== undefined && { threw: String(failure.error) }),
  };
  return failure === undefined ? { record } : { record, failure };
}

/**
 * Converts an input to plain data. Packets and chunks are filtered here, because the key filter of
 * `lineOf` would miss keys that are compressed or split across chunks.
 */
function recordedInput(
  input: NodeInput,
  outputs: Outputs,
): Pick<InputRecord, "input" | "isWithheld"> {
  let source: { type: "datagram"; from: Address } | { type: "chunk"; stream: StreamId };
  let bytes: Uint8Array | undefined;
  if (input.type === "chunk") {
    source = { type: "chunk", stream: input.stream };
    bytes = outputs.filterChunk(input.stream, input.bytes);
  } else if (input.type === "packet" || input.type === "datagram") {
    source = { type: "datagram", from: input.from };
    bytes = packetWithoutKeys(input.type === "packet" ? packetBytes(input.packet) : input.bytes);
  } else {
    const { type } = input;
    if (type === "ended" || type === "failed") outputs.endStream(input.stream, type === "failed");
    return { input };
  }
  if (bytes !== undefined) return { input: { ...source, bytes } };
  return { input: { ...source, bytes: NO_BYTES }, isWithheld: true };
}
