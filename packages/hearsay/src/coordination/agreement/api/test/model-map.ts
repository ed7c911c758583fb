/**
 * The model's map: its replicas, the programs that use it, and the properties of their answers.
 *
 * Each leader is asked for `latest` and `add` of one counter as soon as it may act. After each acknowledged `add`, all other nodes that
 * still consider themselves the leader are asked for `latest`.
 * @module
 */
import { encodeBase64 } from "../../../../core/codec/index.ts";
import type { Saved } from "../../../../core/kernel/index.ts";
import { isPlaceholder } from "../../protocol/index.ts";
import type { RingCommand } from "../../protocol/index.ts";
import { checkpointsOf } from "../../protocol/consensus/checkpoints.ts";
import type { Delta } from "../../../../gossip/crdt/index.ts";
import type { HostTime, UpdatesEvent } from "../../../updates/protocol/index.ts";
import type { Machine, ModelNode } from "./model-node.ts";
import { ModelReplica, STORE } from "./model-replica.ts";
import type { ReplicaInput, ReplicaOutputs } from "./model-replica.ts";
import { DISK } from "./network.ts";
import type { CallKind, MapInput, Network } from "./network.ts";
import { Violation } from "./properties.ts";
import type { History, Properties } from "./properties.ts";

/** The part of the model that the map needs. */
interface Model {
  readonly setting: { readonly rule: unknown; readonly hasDisks?: boolean };
  readonly nodes: readonly ModelNode[];
  readonly network: Network;
  readonly properties: Properties;
  readonly around: { readonly time: number; readonly history: History };
  readonly isPromised: boolean;
  isDead(i: number): boolean;
  command(i: number, command: RingCommand): void;
}

/** What is outside a replica's machine. It is replaced, never changed. */
interface Program {
  /** By id. `floor` is the greatest number that any program had seen when the call began. */
  readonly calls: readonly {
    readonly id: number;
    readonly kind: CallKind;
    readonly floor: number;
  }[];
  readonly count: number;
  /** The last term in which it was asked as the leader, and whether that was refused. */
  readonly askedIn: number;
  readonly isRefused: boolean;
  readonly snapshot: Delta<unknown> | undefined;
}

/** What programs were answered. It is replaced, never changed. */
interface Answers {
  readonly given: readonly number[];
  readonly floor: number;
  /** The keys with an acknowledged write. */
  readonly keys: readonly string[];
}

export interface SavedMap {
  readonly replicas: readonly Saved[];
  readonly programs: readonly Program[];
  readonly answers: Answers;
}

const NO_ANSWERS: Answers = { given: [], floor: 0, keys: [] };
const IDLE: Program = { calls: [], count: 0, askedIn: 0, isRefused: false, snapshot: undefined };
/** `fill` writes more than a replicated state keeps, so a checkpoint follows. */
const ASKED = {
  add: { key: "counter", amount: 1 },
  latest: { key: "counter", before: [], turn: "none" },
  fill: { key: "large", before: [], after: encodeBase64(new Uint8Array(33 << 10)) },
} as const;
const INPUTS: ReadonlySet<string> = new Set<MapInput["type"]>([
  "rowsWanted",
  "rows",
  "mapCall",
  "mapResume",
  "mapSave",
]);

export function isMapInput(input: { readonly type: string }): input is MapInput {
  return INPUTS.has(input.type);
}

export class ModelMap implements ReplicaOutputs {
  replicas: ModelReplica[] = [];
  #programs: Program[] = [];
  #answers = NO_ANSWERS;
  readonly #model: Model;
  readonly #machine: Machine;

  constructor(model: Model, machine: Machine) {
    this.#model = model;
    this.#machine = machine;
  }

  /** All that distinguishes two states. */
  get state(): unknown {
    const replicas = this.replicas.map(({ updates, store, rows }) => {
      return [updates, rows, store.changes, store.transfer.pulls];
    });
    return [replicas, this.#programs, this.#answers];
  }

  /** Whether the leader has answered its calls, and no replica has work left. */
  get isSettled(): boolean {
    return this.#programs.every(({ calls, isRefused }, i) => {
      const isLeader = this.#model.nodes[i]!.ring?.role.lead !== undefined;
      return calls.length === 0 && !(isLeader && isRefused) && this.dueAt(i) === Infinity;
    });
  }

  dueAt(i: number): number {
    return this.#model.nodes[i]!.timeOf(this.replicas[i]!.updates.deadline);
  }

  save(): SavedMap {
    const replicas = this.replicas.map((replica) => replica.save());
    return { replicas, programs: [...this.#programs], answers: this.#answers };
  }

  restore({ replicas, programs, answers }: SavedMap): void {
    this.replicas = replicas.map((saved, i) => {
      const replica = new ModelReplica(i, this.#model.nodes[i]!, this.#machine, this);
      replica.restore(saved);
      return replica;
    });
    this.#programs = [...programs];
    this.#answers = answers;
  }

  /** A new process, which loads its snapshot if it has kept its disk. */
  start(i: number, hasDisk: boolean): void {
    const snapshot = hasDisk ? this.#programs[i]?.snapshot : undefined;
    const replica = new ModelReplica(i, this.#model.nodes[i]!, this.#machine, this);
    if (snapshot !== undefined) replica.store.map.restore(snapshot);
    this.replicas[i] = replica;
    this.#programs[i] = { ...IDLE, snapshot };
  }

  /** The ring has reported that it lost its memory: earlier answers bind no longer. */
  forget(): void {
    this.#answers = NO_ANSWERS;
    for (const [i, { calls }] of this.#programs.entries()) {
      this.#update(i, { calls: calls.map(({ id, kind }) => ({ id, kind, floor: -1 })) });
    }
  }

  /** Follows each input of a node, whether that was for agreement or for the map. */
  handle(i: number, input: MapInput | "timeout" | undefined): void {
    const { nodes, around, network } = this.#model;
    const replica = this.replicas[i]!;
    const isOwn = input === undefined || input === "timeout";
    replica.run(isOwn ? input : this.#translate(i, input), around.time);
    const { ring } = nodes[i]!;
    if (ring === undefined) return;
    this.#checkCopy(i);
    const { askedIn, isRefused } = this.#programs[i]!;
    const isDue = askedIn !== ring.term || (isRefused && input === "timeout");
    if (!isDue || ring.role.lead === undefined || !nodes[i]!.mayAct(around.time)) return;
    this.#update(i, { askedIn: ring.term, isRefused: false });
    for (const kind of ["latest", "add"] as const) network.send(i, i, { type: "mapCall", kind });
  }

  agree(i: number, command: RingCommand): void {
    this.#model.command(i, command);
  }

  send(from: number, to: number, input: ReplicaInput): void {
    if (!this.#model.isDead(to)) this.#model.network.send(from, to, input as MapInput);
  }

  report(i: number, event: UpdatesEvent): void {
    const { network, setting } = this.#model;
    if (event.type === "updatesDue") network.send(i, i, { type: "mapResume" });
    else if (event.type === "updateSettled") this.#onSettled(i, event);
    else if (event.type === "snapshotWanted" && setting.hasDisks === true && !event.isUrgent) {
      // A snapshot is slower than a vote: it is written when the machine asks for the second time.
      const { rows, store } = this.replicas[i]!;
      network.send(DISK, i, { type: "mapSave", rows, changes: store.changes });
    }
  }

  #translate(i: number, input: MapInput): ReplicaInput {
    const now = this.#model.nodes[i]!.clockAt(this.#model.around.time);
    const time: HostTime = { wallMs: this.replicas[i]!.wallMs(now), cameAt: 0 };
    const store = STORE;
    if (input.type === "mapResume")
      return { type: "update", command: { type: "resume", store, time } };
    if (input.type === "mapSave") {
      this.#update(i, { snapshot: input.rows });
      return { type: "update", command: { type: "stored", store, changes: input.changes } };
    }
    if (input.type !== "mapCall") return input;
    const { kind } = input;
    const { calls, count: id } = this.#programs[i]!;
    this.#update(i, { calls: [...calls, { id, kind, floor: this.#answers.floor }], count: id + 1 });
    const asked = { ...ASKED[kind], store, rule: String(this.#model.setting.rule) };
    return {
      type: "update",
      command: { type: "call", store, time, calls: [{ id, from: "", asked }] },
    };
  }

  #onSettled(
    i: number,
    { id, answer, error }: Extract<UpdatesEvent, { type: "updateSettled" }>,
  ): void {
    const { nodes, network, properties, isPromised } = this.#model;
    const { calls } = this.#programs[i]!;
    const { kind, floor } = calls.find((call) => call.id === id)!;
    this.#update(i, { calls: calls.filter((call) => call.id !== id) });
    if (error !== undefined) throw new Error(error.message);
    if (answer === undefined || answer === null) return this.#update(i, { isRefused: true });
    if (floor === -1 || !isPromised) return;
    const { given } = this.#answers;
    const { name } = nodes[i]!;
    const isNumber = typeof answer === "number";
    const number = isNumber ? answer : kind === "fill" ? 0 : Number(atob(answer.values[0] ?? ""));
    if (kind === "latest" && nodes[i]!.hasReadLease(this.#model.around.time))
      properties.reached.add("read under a lease");
    if (kind === "latest" && number < floor)
      throw new Violation("latest is never stale", `${number} at ${name}, after ${floor}`);
    if (isNumber && (given.includes(number) || number <= floor))
      throw new Violation("no number is given twice", `${number} at ${name}`);
    const keys = kind === "latest" ? [] : [ASKED[kind].key];
    this.#answers = {
      given: isNumber ? [...given, number] : given,
      floor: Math.max(this.#answers.floor, number),
      keys: [...new Set([...this.#answers.keys, ...keys])],
    };
    if (!isNumber) return;
    properties.reached.add("number given");
    for (const [other, { ring }] of nodes.entries()) {
      if (other === i || ring?.role.lead === undefined) continue;
      properties.reached.add("deposed leader is asked");
      network.send(other, other, { type: "mapCall", kind: "latest" });
    }
  }

  /** Any member can become the leader, so it needs each acknowledged update in its replicated state or in its store. */
  #checkCopy(i: number): void {
    const { nodes, around, properties, isPromised } = this.#model;
    const { name, ring } = nodes[i]!;
    const { replicated, voterId } = ring!;
    if (!isPromised || replicated?.position.id !== around.history.tip) return;
    if (checkpointsOf(replicated).base !== "") properties.reached.add("checkpoint");
    if (replicated.members.every((member) => member.voterId !== voterId || isPlaceholder(member)))
      return;
    const { store } = this.replicas[i]!;
    for (const key of this.#answers.keys) {
      if (replicated.records.has(`=${key}`)) continue;
      const [value] = store.values(key);
      const isOld =
        key === ASKED.add.key &&
        Number(new TextDecoder().decode(value)) < Math.max(...this.#answers.given);
      if (value === undefined || isOld)
        throw new Violation("no update is lost", `${name} lacks ${key}`);
    }
  }

  #update(i: number, change: Partial<Program>): void {
    this.#programs[i] = { ...this.#programs[i]!, ...change };
  }
}
