/**
 * Replays a recording at full speed, by running the same machine from the same state with the same
 * inputs.
 *
 *     state ──▶ new machine        input ──▶ machine ──▶ outputs, compared with the recording
 *
 * A difference means that the code has changed or that a machine is not pure. The replay continues
 * after a difference, so later steps may differ as a consequence.
 * @module
 */
import type { NodeEffects, NodeInput, NodeMachine, PeerTable } from "../composition/index.ts";
import type { SavedNode } from "../composition/index.ts";
import { checkOptions, Sfc32 } from "../kernel/index.ts";
import type { Instant, NodeEvent, Rng, Saved } from "../kernel/index.ts";
import { Answers } from "./answers.ts";
import { RECORDING_VERSION, RecordingError, shapeOf } from "./format.ts";
import type { InputRecord, RecordedOutput, StateRecord } from "./format.ts";
import { Outputs } from "./outputs.ts";
import { writePlain } from "./plain-text.ts";
import { handled } from "./recorder.ts";
import type { Recording } from "./recording-text.ts";

/** The machine that replays a recording. */
export interface ReplayedNode {
  readonly machine: NodeMachine;
  readonly peers: PeerTable;
}

/**
 * Creates a new machine like the recorded machine. `answers.ask` replaces each hook of the
 * application.
 */
export type MakeReplayed = (config: Saved, answers: Answers) => ReplayedNode;

/** The first output in which a replayed step differs from its recording. */
export interface Difference {
  /** The index in the outputs of the step. */
  readonly index: number;
  /** The output as it is written in the file, or `undefined` if that side has no more outputs. */
  readonly recorded: string | undefined;
  readonly replayed: string | undefined;
  /**
   * Whether an earlier input was omitted because it contained a key, which may be the cause of the
   * difference.
   */
  readonly isAfterWithheld?: boolean;
}

/** The result of replaying one input. */
export interface ReplayStep {
  /** The number of the input, counted from 1. */
  readonly number: number;
  readonly at: Instant;
  readonly input: InputRecord["input"];
  readonly outputs: readonly RecordedOutput[];
  /** The events as the application received them. */
  readonly events: readonly NodeEvent[];
  /** The first difference from the recording, if any. */
  readonly difference: Difference | undefined;
}

/** Options of a replay. */
export interface ReplayOptions {
  /** The node to replay from the trace of a world. @default the recorded node */
  readonly name?: string;
}

export class Replayer {
  readonly node: ReplayedNode;
  readonly #inputs: readonly InputRecord[];
  readonly #rng: Rng;
  readonly #answers = new Answers();
  readonly #outputs: Outputs;
  readonly #events: NodeEvent[] = [];
  #now: Instant;
  #number = 0;
  #differences = 0;
  #hasWithheld = false;

  /**
   * @throws RecordingError if the recording has an older version, has no state, or has a state
   *   that the machine cannot restore
   */
  constructor(recording: Recording, make: MakeReplayed, options: ReplayOptions = {}) {
    const { name } = checkOptions(options, { name: true });
    const { version } = recording.head;
    if (version !== RECORDING_VERSION) {
      const expected = `a recording of version ${RECORDING_VERSION}, which this program can replay`;
      throw new RecordingError(1, expected, `version ${version}, which can only be shown`);
    }
    const records = recording.records.filter((record) => record.name === name);
    const from = records.findLastIndex(({ record }) => record === "state");
    const state = records[from] as StateRecord | undefined;
    const line = state === undefined ? 2 : recording.records.indexOf(state) + 2;
    if (state === undefined) throw new RecordingError(line, "the state of a node", "none");
    const rng = new Sfc32(0);
    this.node = make(recording.head.config, this.#answers);
    const saved = this.node.machine.save();
    checkProtocols(state.node, saved, line);
    const shape = shapeOf(saved);
    if (state.shape !== shape) {
      const expected = `a state in the shape ${shape}, which this build of the program saves`;
      throw new RecordingError(line, expected, `one in ${state.shape}, of another build`);
    }
    try {
      this.node.peers.restore(state.peers);
      this.node.machine.restore(state.node);
      rng.restore(state.rng);
    } catch (error) {
      const received = error instanceof Error ? error.message : String(error);
      throw new RecordingError(line, "a state that this node can restore", received, error);
    }
    this.#rng = rng;
    this.#now = state.at;
    this.#inputs = records.slice(from + 1) as InputRecord[];
    const hasBytes = this.#inputs.some(({ out }) => out.some(keepsBytes));
    this.#outputs = new Outputs(hasBytes);
  }

  /** The total number of inputs. */
  get length(): number {
    return this.#inputs.length;
  }

  /** The number of inputs replayed so far. */
  get number(): number {
    return this.#number;
  }

  /** The number of steps that differed from the recording. */
  get differences(): number {
    return this.#differences;
  }

  /** The recorded host's time at the last step. */
  get now(): Instant {
    return this.#now;
  }

  /** Replays the next input. Returns `undefined` after the last input. */
  step(): ReplayStep | undefined {
    const recorded = this.#inputs[this.#number];
    if (recorded === undefined) return undefined;
    this.#number++;
    this.#now = recorded.at;
    this.#answers.give(recorded.answers ?? []);
    this.#events.length = 0;
    const { input, at } = recorded;
    const { machine } = this.node;
    const parts = [this.#answers, this.#outputs, this.#listener] as const;
    const { record } = handled(machine, input as NodeInput, at, this.#rng, ...parts);
    this.#hasWithheld ||= recorded.isWithheld === true;
    const first = firstDifference(recorded, record);
    const difference = first && this.#hasWithheld ? { ...first, isAfterWithheld: true } : first;
    if (difference !== undefined) this.#differences++;
    const [number, events] = [this.#number, [...this.#events]];
    return { number, at, input, outputs: record.out, events, difference };
  }

  readonly #listener: NodeEffects = {
    datagram() {},
    open() {},
    write() {},
    finish() {},
    abort() {},
    notify: (event) => {
      this.#events.push(event);
    },
  };
}

/** @throws RecordingError if the replayed node has other protocols than the recorded node */
function checkProtocols(recorded: SavedNode, replayed: SavedNode, line: number): void {
  // A damaged state has another shape, which is reported next.
  if (!(recorded?.tenants instanceof Map)) return;
  const [had, has] = [[...recorded.tenants.keys()], [...replayed.tenants.keys()]];
  if (had.length === has.length && had.every((name, i) => name === has[i])) return;
  const lacking = had.filter((name) => !has.includes(name));
  const extra = has.filter((name) => !had.includes(name));
  const expected =
    lacking.length > 0
      ? `the recorded protocol ${quoted(lacking)}`
      : "only the recorded protocols, in their order";
  const received = extra.length > 0 ? quoted(extra) : lacking.length > 0 ? "none" : "another order";
  const remedy =
    "Pass the recorded node's option tenants, as in replayNode(recording, tenants) or hearsay replay FILE --tenants MODULE";
  throw new RecordingError(line, expected, `${received}. ${remedy}`);
}

function quoted(names: readonly string[]): string {
  return names.map((name) => JSON.stringify(name)).join(" and ");
}

function keepsBytes(output: RecordedOutput): boolean {
  return "content" in output && output.content.bytes !== undefined;
}

function firstDifference(recorded: InputRecord, replayed: InputRecord): Difference | undefined {
  const [expected, got] = [linesOf(recorded), linesOf(replayed)];
  for (let index = 0; index < expected.length || index < got.length; index++) {
    if (expected[index] === got[index]) continue;
    return { index, recorded: expected[index], replayed: got[index] };
  }
  return undefined;
}

function linesOf({ out, threw }: InputRecord): string[] {
  const lines = out.map(writePlain);
  return threw === undefined ? lines : [...lines, threw];
}
