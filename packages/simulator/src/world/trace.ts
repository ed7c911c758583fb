/**
 * A trace contains every input of every node in a world, with its effects, in the format of
 * recordings.
 *
 *     5c1d8e02 {"record":"head","version":1,"kind":"world","config":{"seed":7}, …}
 *     9b60aa17 {"record":"state","at":0,"name":"a", …}
 *     c2f4001d {"record":"input","at":0,"name":"a","input":{"type":"start"},"out":[ … ]}
 *
 * Membership changes appear among the outputs, as events with their reasons. State records are
 * written only if each node has its own peer table. A node whose state is in the trace can be
 * replayed on its own.
 * @see core/recording/format.ts, docs/recording.md
 * @module
 */
import type {
  NodeEffects,
  NodeInput,
  NodeMachine,
  PeerTable,
} from "../../../hearsay/src/core/composition/index.ts";
import type { Instant, Rng, Saved } from "../../../hearsay/src/core/kernel/index.ts";
import { Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import {
  Answers,
  handled,
  headOf,
  lineOf,
  Outputs,
  stateOf,
} from "../../../hearsay/src/core/recording/index.ts";
import { optionNames } from "../option-tables.ts";

/** Options of a trace. */
export interface TraceOptions {
  /** Receives whole lines of text. */
  readonly write: (text: string) => void;
  /**
   * Whether outputs are recorded in full. Otherwise only their lengths and hashes are recorded.
   * @default false
   */
  readonly payloads?: boolean;
  /** Metadata for readers of the trace. @default none */
  readonly about?: Readonly<Record<string, string>>;
}

const TRACE_OPTIONS = optionNames<TraceOptions>(
  {
    write: "a function",
    payloads: "true or false",
    about: "an object",
  },
  "trace",
);

export class Trace {
  readonly #write: (text: string) => void;
  readonly #outputs: Outputs;
  /**
   * There are never any answers to record, because a world has no application callbacks that decide
   * about members.
   */
  readonly #answers = new Answers();

  constructor(options: TraceOptions, config: Saved) {
    TRACE_OPTIONS.resolve(options);
    this.#write = options.write;
    this.#outputs = new Outputs(options.payloads ?? false);
    this.#write(lineOf(headOf("world", config, options.about)));
  }

  /**
   * Records the initial state of a node's process. Call this method only if the process has its own
   * peer table.
   */
  start(name: string, machine: NodeMachine, peers: PeerTable, now: Instant, rng: Rng): void {
    if (!(rng instanceof Sfc32) || !machine.isSavable) return;
    this.#write(lineOf({ ...stateOf({ machine, peers, rng }, now), name }));
  }

  handle(
    name: string,
    machine: NodeMachine,
    input: NodeInput,
    now: Instant,
    rng: Rng,
    host: NodeEffects,
  ): void {
    const { record, failure } = handled(
      machine,
      input,
      now,
      rng,
      this.#answers,
      this.#outputs,
      host,
    );
    this.#write(lineOf({ ...record, name }));
    if (failure !== undefined) throw failure.error;
  }
}
