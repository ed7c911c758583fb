/** The updates of one map at the node "a". The store is real; a test plays agreement and the clock by hand. */
import { decodeUtf8 } from "../../../../core/codec/index.ts";
import { Scripted } from "../../../../core/composition/test/scripted.ts";
import { NO_PEER } from "../../../../core/kernel/index.ts";
import type { NodeEvent } from "../../../../core/kernel/index.ts";
import type {
  CommittedRecords,
  StateEpoch,
  ReplicatedRecord,
} from "../../../agreement/protocol/index.ts";
import type { MapMutation, MapStore } from "../../../../gossip/maps/protocol/index.ts";
import { Scene } from "../../../../gossip/maps/protocol/test/scene.ts";
import type { CompareAndSwap, ValueAddition } from "../compare-and-swap.ts";
import { GROUP_PREFIX } from "../events.ts";
import type { HostTime, UpdatesEvent } from "../events.ts";
import type { UpdatesParts } from "../map-state.ts";
import { UpdatesProtocol } from "../updates.ts";

type Asked = Partial<CompareAndSwap & ValueAddition>;

interface LowerCommand {
  type: string;
  id: number;
  records: ReplicatedRecord[];
  mutation: MapMutation;
  epoch?: StateEpoch;
  checkpoint?: string;
  pullFrom?: string;
}

interface Ring {
  name: string;
  run: number;
  rule: string;
  term: number;
  role: { type: string; leader: string; lead?: { electedAt: number; closed: Set<string> } };
  reported: { isEligible: boolean };
  wanted: { isClosing: boolean };
  disk: { isUsed: boolean };
  replicated: {
    epoch: StateEpoch | undefined;
    position: { id: number };
    records: Map<string, unknown>;
    recordBytes: number;
    members: { name: string; isVoter: boolean }[];
  };
}

export class UpdatesNode extends Scripted<UpdatesProtocol, UpdatesEvent> {
  readonly scene: Scene = new Scene();
  readonly ring: Ring;
  readonly gone: string[] = [];
  /** The publications that agreement has not answered yet. */
  readonly published: LowerCommand[] = [];
  readonly mutations: MapMutation[] = [];
  store: MapStore = this.scene.node("a").store;
  replicas: string[] = [];
  cameAt: number | undefined = 0;
  hasRing = true;
  hasLease = true;
  mayAct = true;
  storeIs: "working" | "full" | "silent" = "working";
  readonly #commands: LowerCommand[] = [];
  readonly #mutating: LowerCommand[] = [];
  #ids = 0;
  protected override clock = this.scene;

  /** A node that has just been elected. */
  constructor(rule = "majority") {
    super();
    this.provide({ command: (_, command) => this.#onCommand(command as never) });
    const epoch = rule === "all" ? undefined : ({ id: 7, adopts: "none" } as const);
    this.ring = {
      name: `${GROUP_PREFIX}map`,
      run: 1,
      rule,
      term: 1,
      role: { type: "leader", leader: "a", lead: { electedAt: 0, closed: new Set() } },
      reported: { isEligible: true },
      wanted: { isClosing: false },
      disk: { isUsed: false },
      replicated: { epoch, position: { id: 7 }, records: new Map(), recordBytes: 0, members: [] },
    };
    this.machine = new UpdatesProtocol({
      name: "a",
      agreement: {
        cluster: {
          peerOf: () => NO_PEER,
          is: (name: string) => this.gone.includes(name),
          participates: () => true,
        },
        ring: () => (this.hasRing ? this.ring : undefined),
        mayAct: () => this.mayAct,
        hasReadLease: () => this.hasLease,
      },
      maps: {
        store: () => this.store,
        listedReplicas: () => this.replicas,
        clusterMs: (wallMs: number) => wallMs,
        wallMs: () => this.#time.wallMs,
      },
    } as unknown as UpdatesParts);
  }

  /** A leader whose first commit has proved its leadership. */
  static proven(rule?: string): UpdatesNode {
    const node = new UpdatesNode(rule);
    node.perform({ before: [], turn: "none" });
    node.commit();
    return node;
  }

  get #time(): HostTime {
    return { wallMs: this.scene.turn.wallMs, cameAt: this.cameAt };
  }

  follow(): this {
    this.ring.role = { type: "follower", leader: "b" };
    return this;
  }

  override command(command: object): this {
    super.command({ store: "map", ...command } as never).#mutate();
    return this;
  }

  override timeout(): this {
    super.timeout().#mutate();
    this.iterate();
    return this;
  }

  /** Returns the id of a call, by default for the key "k". */
  call(given: Asked, from = "b"): number {
    const id = ++this.#ids;
    const asked = { store: "map", key: "k", rule: this.ring.rule, ...given };
    this.command({ type: "call", calls: [{ id, from, asked }], time: this.#time });
    return id;
  }

  /** A call, and the event-loop iterations that follow it. */
  perform(given: Asked, from?: string): number {
    const id = this.call(given, from);
    this.iterate();
    return id;
  }

  iterate(): void {
    let iterations = 0;
    while (this.takeOnly("updatesDue").events.length > 0) {
      if (++iterations > 100) throw new Error("the machine never becomes idle");
      this.command({ type: "resume", time: this.#time });
    }
  }

  /** An event of agreement. */
  tell(type: string, fields: object = {}): void {
    this.#deliver({ type, ring: this.ring.name, ...fields });
    this.iterate();
  }

  learn(committed: Partial<CommittedRecords>): void {
    const checkpoints = { base: "", next: "" };
    this.tell("recordsChanged", { records: [], checkpoints, isWhole: false, ...committed });
  }

  /** Ends the oldest publication, and returns its records. */
  commit(isCommitted = true): ReplicatedRecord[] {
    const { id, records, epoch } = this.published.shift() as LowerCommand;
    if (isCommitted) {
      if (epoch !== undefined) this.ring.replicated.epoch = epoch;
      this.learn({ records });
    }
    this.tell("recorded", { id, isCommitted });
    return records;
  }

  outcome(id: number): unknown {
    const [event, second] = this.history.eventsOf("updateSettled").filter((one) => one.id === id);
    if (second !== undefined) throw new Error(`the call ${id} was answered twice`);
    return event?.refusal ?? event?.error ?? event?.answer;
  }

  commands(type: string): LowerCommand[] {
    return this.#commands.filter((command) => command.type === type);
  }

  value(key = "k"): string | undefined {
    const [value] = this.store.values(key);
    return value && decodeUtf8(value);
  }

  #onCommand(command: LowerCommand): void {
    this.#commands.push(command);
    if (command.type === "mutate") this.#mutating.push(command);
    if (command.type === "record") this.published.push(command);
    if (command.pullFrom !== undefined) this.store.transfer.pulls.set(command.pullFrom, 0);
  }

  #deliver<E extends NodeEvent>(event: E): void {
    if (this.machine.interestIn(event) !== undefined)
      this.invoke((effects) => this.machine.handleEvent(event, this.now, effects));
    this.#mutate();
  }

  #mutate(): void {
    if (this.storeIs === "silent" || this.#mutating.length === 0) return;
    const { id, mutation } = this.#mutating.shift() as LowerCommand;
    if (this.storeIs === "full")
      return this.#deliver({ type: "storeRefused", id, store: "map", code: "ERR_QUEUE_FULL" });
    this.mutations.push(mutation);
    this.store.mutate(mutation, this.scene.turn);
    this.#deliver({ type: "mutated", id, store: "map" });
  }
}
