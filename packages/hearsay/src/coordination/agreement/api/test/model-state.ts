/**
 * The state of the model: nodes, what is under way, disks, the arbiter and the time. A step gives one input to one node.
 *
 * This is data for a search, and no simulator: it is copied, compared and restored at each fork, and its messages arrive in any
 * order. A `World` of `packages/simulator/src/` cannot do that, because its future events are callbacks.
 * @module
 */
import type { AgreementEvent, QuorumRule, RingCommand } from "../../protocol/index.ts";
import type { RingState, ViewMember } from "../../protocol/index.ts";
import { MAP_RING_PREFIX, viewsOf } from "../../protocol/replicated-state.ts";
import { isLeased, isQuorum } from "../../protocol/quorums.ts";
import { votersOf } from "../../protocol/consensus/vote-count.ts";
import type { Address, ArbiterRecord, PeerId, Saved } from "../../../../core/kernel/index.ts";
import { isMapInput, ModelMap } from "./model-map.ts";
import type { SavedMap } from "./model-map.ts";
import { Ids, ModelNode, NAMES } from "./model-node.ts";
import type { Machine, NodeInput, NodeOutputs } from "./model-node.ts";
import { ARBITER, DISK, Network } from "./network.ts";
import type { ArbiterCall } from "./network.ts";
import { beginAnew, emptyHistory, Properties, Violation } from "./properties.ts";
import type { History } from "./properties.ts";
import { afterEvent, afterStep, NO_RINGS } from "./separate-rings.ts";
import type { SeparateRings } from "./separate-rings.ts";

export interface Setting {
  readonly rule: QuorumRule;
  /** Whether the rule `majority` is the default policy, `"listed-majority"`. */
  readonly isDefault?: boolean;
  readonly nodes: number;
  /** The last of them, which do not have the ring open at first. */
  readonly spares?: number;
  readonly hasDisks?: boolean;
  /** Whether the vote files count while the ring is not open, and outlast a graceful leave, as for maps. */
  readonly keepsStates?: boolean;
  /** Whether a provider lists all instances, and the platform reports exits. */
  readonly hasDiscovery?: boolean;
  /** Whether no commit may be lost, even if a quorum is. */
  readonly losesNothing?: boolean;
  /** The first one. @default "a", the oldest */
  readonly leaderName?: string;
  /** The node whose clock is slow: all others are a fifth faster. */
  readonly slow?: string;
  /** Whether the ring is that of a map with updates. */
  readonly hasMap?: boolean;
  /** Whether the leader's read lease has lapsed when the search begins. */
  readonly isIdle?: boolean;
  /** Nodes that ignore requests for a read lease. They make no promise, so safety rests on the other voters. */
  readonly unpromising?: string;
  /** Whether the records of that map have left the replicated state when the search begins. */
  readonly isFilled?: boolean;
  /** These nodes and the others do not know each other until the network heals. */
  readonly apart?: readonly number[];
}

/** What is outside a node's machine. It is replaced, never changed. */
interface Host {
  readonly state: "running" | "paused" | "dead";
  readonly file: Uint8Array | undefined;
  readonly claims: number;
  /** Whether the process has started on a vote file, and has not opened the ring yet. */
  readonly isUnopened: boolean;
  /** The name of the node whose address it has taken. */
  readonly address?: string;
  /** Whether discovery has dropped the host, and gives it no lists. */
  readonly isUnlisted?: boolean;
  /** The call of the arbiter that it waits for. */
  readonly call: { readonly id: number; readonly failsAt: number } | undefined;
}

/** All but the machines and the network. */
interface Surroundings {
  time: number;
  readonly hosts: Host[];
  readonly history: History;
  record: ArbiterRecord | undefined;
  /** A swap that has failed for its caller, and arrives after the next call. */
  lateSwap: ArbiterCall | undefined;
  /** Voters whose nodes have left, or have restarted without a disk. */
  forgotten: readonly number[];
  /** A quorum has lost its memory, which ends all promises. */
  isVoid: boolean;
  /** Until the rings of a setting with `apart` have merged. */
  separate: SeparateRings | undefined;
  /** Dead nodes that an operator has removed. */
  dismissed: readonly number[];
}

export interface Snapshot {
  readonly machines: readonly (readonly [openings: number, saved: Saved])[];
  readonly network: Network;
  readonly around: Surroundings;
  readonly map: SavedMap | undefined;
}

type Body<C> = C extends unknown ? Omit<C, "ring"> : never;

/** Each program wants both, and asks again when it has lost one. */
export const LOCKS = ["lock:x", "lock:y"];
const CALL_LIMIT_MS = 2500;
const LOOKUP_MS = 500;
const HOUR_MS = 3_600_000;

export class ModelState implements NodeOutputs {
  readonly setting: Setting;
  readonly properties: Properties;
  readonly map: ModelMap | undefined;
  nodes: ModelNode[];
  network = new Network();
  around: Surroundings;
  /** Inputs so far, on all paths. */
  steps = 0;
  readonly #machine: Machine;
  readonly #ids = new Ids();

  constructor(setting: Setting, machine: Machine) {
    this.setting = setting;
    this.#machine = machine;
    this.properties = new Properties(machine, this.#ids);
    const names = NAMES.slice(0, setting.nodes);
    this.nodes = names.map((_, i) => this.#newNode(i));
    this.around = {
      time: 0,
      hosts: names.map(() => ({
        state: "running",
        file: undefined,
        claims: 0,
        isUnopened: false,
        call: undefined,
      })),
      history: emptyHistory(),
      record: undefined,
      lateSwap: undefined,
      forgotten: [],
      isVoid: false,
      separate: setting.apart && NO_RINGS,
      dismissed: [],
    };
    this.map = setting.hasMap === true ? new ModelMap(this, machine) : undefined;
    for (const i of names.keys())
      for (const other of names.keys()) if (this.#areApart(i, other)) this.network.block(i, other);
    for (const i of names.keys()) this.start(i);
    this.around.time = 60_000;
  }

  get ringName(): string {
    return this.setting.keepsStates === true ? `${MAP_RING_PREFIX}ring` : "ring";
  }

  /** In the model, an address is a name. */
  addressOf(i: number): string {
    return this.around.hosts[i]!.address ?? NAMES[i]!;
  }

  /** The ring of a map has no locks. */
  get locks(): readonly string[] {
    return this.map === undefined ? LOCKS : [];
  }

  save(): Snapshot {
    const machines = this.nodes.map((node) => [node.openings, node.protocol.save()] as const);
    return {
      machines,
      network: this.network.copy(),
      around: copyOf(this.around),
      map: this.map?.save(),
    };
  }

  restore({ machines, network, around, map }: Snapshot): void {
    this.nodes = machines.map(([openings, saved], i) => {
      const node = this.#newNode(i);
      node.openings = openings;
      node.protocol.restore(saved);
      return node;
    });
    this.network = network.copy();
    this.around = copyOf(around);
    if (map !== undefined) this.map?.restore(map);
  }

  /** A new process under this name, which has no ring open. */
  start(i: number): void {
    const node = this.#newNode(i);
    node.openings = this.nodes[i]!.openings;
    this.nodes[i] = node;
    this.updateHost(i, { state: "running", call: undefined });
    this.map?.start(i, this.around.hosts[i]!.file !== undefined);
    this.handle(i, { type: "start" } as NodeInput);
    const { hasDiscovery = false, isDefault = false } = this.setting;
    node.protocol.cluster.address = this.addressOf(i) as Address;
    if (hasDiscovery || isDefault) {
      const process = `${node.name}${node.openings}`;
      this.handle(i, {
        type: "signal",
        signal: { type: "processNamed", peer: i as PeerId, process },
      });
    }
    if (hasDiscovery) this.handle(i, this.#listFor(i));
    for (const peer of this.nodes.keys())
      if (
        peer !== i &&
        !this.around.dismissed.includes(peer) &&
        !(this.#areApart(i, peer) && this.around.time === 0)
      )
        this.handle(i, { type: "signal", signal: { type: "peerUp", peer: peer as PeerId } });
  }

  open(i: number, locks: readonly string[] = this.locks): void {
    const { rule, hasDisks = false } = this.setting;
    this.updateHost(i, { isUnopened: false });
    const openings = ++this.nodes[i]!.openings;
    // Wall clocks are hours apart, so tokens cannot grow by them. A restart takes no time, but must not repeat a history id.
    const wallMs = (NAMES.length - i) * HOUR_MS + openings * 1000 + this.around.time;
    const memory = { wallMs, hasDisk: hasDisks, saved: this.around.hosts[i]!.file };
    this.command(i, {
      type: "open",
      rule,
      dropsUnlisted: this.setting.isDefault === true,
      isEligible: true,
      weight: 1,
      isDormant: false,
      ...memory,
    });
    for (const key of locks) this.command(i, this.claim(i, key));
  }

  claim(i: number, key: string): Body<RingCommand> {
    const id = this.around.hosts[i]!.claims + 1;
    this.updateHost(i, { claims: id });
    const ttlMs = key.startsWith("tick:") ? 60_000 : 0;
    return { type: "claim", claim: { id, key, ttlMs, replaces: 0, rebalances: false } };
  }

  updateHost(i: number, change: Partial<Host>): void {
    this.around.hosts[i] = { ...this.around.hosts[i]!, ...change };
  }

  command(i: number, body: Body<RingCommand>): void {
    this.handle(i, this.#commandOf(body));
  }

  handle(i: number, input: NodeInput): void {
    const { time } = this.around;
    const node = this.nodes[i]!;
    if (this.isDead(i)) return;
    this.steps++;
    node.handle(input, time);
    this.#check(i, node);
    this.map?.handle(i, input.type === "timeout" ? "timeout" : undefined);
  }

  isDead(i: number): boolean {
    return this.around.hosts[i]!.state === "dead";
  }

  #check(i: number, node: ModelNode): void {
    const { time, history } = this.around;
    const { ring } = node;
    this.around.separate &&= afterStep(this.around.separate, i, node);
    if (ring === undefined || !this.isPromised) return;
    if (this.map !== undefined) this.properties.checkReadLeases(this.nodes, time);
    // If all that had the replicated state have forgotten it, the ring is founded again, and no node can report the loss.
    const isRefounded =
      ring.role.lead !== undefined && ring.replicated?.position.historyId !== history.historyId;
    // A replica that leaves with its replicated state forgets nothing.
    if (isRefounded && this.setting.keepsStates !== true && !this.#remembers(history.view))
      this.#loseQuorum();
    if (!this.around.isVoid) this.properties.checkState(history, ring);
    if (!this.around.isVoid) this.properties.checkActors(node, this.nodes, time);
  }

  /** Returns the node that has got it, if any. */
  deliver(index: number): number | undefined {
    const { from, to, body } = this.network.take(index);
    if (body.type === "arbiterCall") {
      const answer = { id: body.id, record: this.serve(body), hasFailed: false };
      this.network.send(ARBITER, from, this.#commandOf({ type: "arbitrated", ...answer }));
      return undefined;
    }
    if (from === ARBITER && body.type === "command" && "id" in body.command) {
      if (body.command.id !== this.around.hosts[to]!.call?.id) return undefined;
      this.updateHost(to, { call: undefined });
    }
    if (body.type === "ringSave") {
      this.updateHost(to, { file: body.bytes });
      this.command(to, { type: "saved", count: body.count });
    } else if (isMapInput(body)) this.map?.handle(to, body);
    else this.handle(to, body);
    return to;
  }

  serve(call: ArbiterCall): ArbiterRecord | undefined {
    const { around } = this;
    const { lateSwap, record } = around;
    const { version, value } = call;
    const isStored = value !== undefined && version === record?.version;
    if (isStored) around.record = { version: String(Number(version ?? 0) + 1), value };
    if (isStored && value.includes('"seats":[]')) this.#beginAnew();
    const answer = isStored || value === undefined ? around.record : undefined;
    around.lateSwap = undefined;
    if (lateSwap !== undefined) this.serve(lateSwap);
    return answer;
  }

  failCall(i: number): void {
    const id = this.around.hosts[i]!.call?.id ?? 0;
    this.updateHost(i, { call: undefined });
    this.command(i, { type: "arbitrated", id, record: undefined, hasFailed: true });
  }

  /** The next timer of any node that runs. */
  get timer(): { readonly node: number; readonly at: number } {
    let timer = { node: 0, at: Infinity };
    for (const [node, { state, call }] of this.around.hosts.entries()) {
      const at = Math.min(
        this.nodes[node]!.dueAt,
        this.map?.dueAt(node) ?? Infinity,
        call?.failsAt ?? Infinity,
      );
      if (state === "running" && at < timer.at) timer = { node, at };
    }
    return timer;
  }

  wake({ node, at }: ModelState["timer"]): void {
    const time = (this.around.time = Math.max(this.around.time, at));
    if ((this.around.hosts[node]!.call?.failsAt ?? Infinity) <= time) this.failCall(node);
    else this.handle(node, { type: "timeout" });
  }

  /** Goes on without faults until a condition holds. Returns whether it does within that time. */
  runUntil(isReached: () => boolean, limitMs = 30_000): boolean {
    const end = this.around.time + limitMs;
    while (!isReached()) {
      const { next } = this.network;
      if (next !== -1) this.deliver(next);
      else if (this.timer.at <= end) this.wake(this.timer);
      else {
        this.around.time = end;
        return false;
      }
    }
    return true;
  }

  post(from: number, to: number, message: Parameters<NodeOutputs["post"]>[2]): void {
    if (message.type === "commit" && message.isPriorOnly)
      this.properties.reached.add("commit by the prior view alone");
    // The last member has left. Tokens of the next ring with quorums grow only by the wall clock.
    if (message.type === "announce" && message.hasEnded && this.setting.keepsStates !== true)
      this.around.isVoid ||= this.setting.rule !== "arbiter";
    if (this.around.hosts[to]!.state === "dead") return;
    const isIgnored =
      message.type === "heartbeat" && this.setting.unpromising?.includes(NAMES[to]!) === true;
    const known = isIgnored ? { ...message, read: undefined } : message;
    const input = { type: "message", message: known, peer: from, isPosted: true };
    this.network.send(from, to, input as unknown as NodeInput);
  }

  notify(i: number, event: AgreementEvent): void {
    const { around, network } = this;
    const node = this.nodes[i]!;
    this.map?.replicas[i]!.observe(event);
    around.separate &&= afterEvent(around.separate, i, node, event);
    if (this.isPromised) this.properties.checkGrant(around.history, node, event);
    if (event.type === "ringSave") network.send(DISK, i, event);
    else if (event.type === "votesNeeded") {
      const command = { ...event, type: "votesRead", bytes: around.hosts[i]!.file } as const;
      network.send(DISK, i, { type: "command", command });
    } else if (event.type === "arbiterCall") {
      this.updateHost(i, { call: { id: event.id, failsAt: around.time + CALL_LIMIT_MS } });
      network.send(i, ARBITER, event);
    } else if (event.type === "claimEnded") {
      const key = node.ring?.claims.get(event.id)?.key ?? "";
      network.send(i, i, this.#commandOf({ type: "release", id: event.id }));
      if (LOCKS.includes(key) && event.why !== "ineligible")
        network.send(i, i, this.#commandOf(this.claim(i, key)));
    } else if (event.type === "listWanted") {
      // A default ring retries with each list, so its lookups need their real rate limit.
      const ageMs = node.protocol.cluster.instances.ageAt(node.clockAt(around.time));
      const isDue = this.setting.isDefault !== true || ageMs >= LOOKUP_MS;
      const isAnswered = this.setting.hasDiscovery === true && !around.hosts[i]!.isUnlisted;
      if (isDue && isAnswered) network.send(i, i, this.#listFor(i));
    } else if (event.type === "ringMemoryLost") this.#loseMemory(node, event.cause);
  }

  /** Under `all`, each side acts. The only promise is that a whole network settles. */
  get isPromised(): boolean {
    return isLeased(this.setting.rule) && !this.around.isVoid && this.around.separate === undefined;
  }

  /** With an arbiter, leases and tokens are still promised. */
  #loseMemory({ name, ring }: ModelNode, cause: string): void {
    const { around } = this;
    const views = ring?.replicated === undefined ? [around.history.view] : viewsOf(ring.replicated);
    this.properties.reached.add("memory lost");
    if (around.separate !== undefined) return;
    if (this.setting.rule === "arbiter") return this.#beginAnew();
    // After `forceLeave`, a quorum of the remaining voters continues, even if others remember more.
    const isForced = cause === "dismissed" && around.dismissed.length > 0;
    if (!isForced && views.every((view) => this.#remembers(view)))
      throw new Violation("no commit is lost", `${name} gives up a quorum that remembers`);
    if (this.setting.isDefault === true && !this.network.isWhole) this.#leaveBehind(ring!);
    else this.#loseQuorum(isForced);
  }

  /** The other side of a partition may have later commits. It must hold no lock and run no tick. */
  #leaveBehind({ replicated, term }: Readonly<RingState>): void {
    const { history } = this.around;
    const grants = new Map([...history.grants].filter(([key]) => key.startsWith("tick:")));
    const behind = { historyId: history.historyId, term: replicated ? term : Infinity };
    Object.assign(history, emptyHistory(), { grants, behind });
  }

  #beginAnew(): void {
    beginAnew(this.around.history);
    this.map?.forget();
  }

  #areApart(one: number, other: number): boolean {
    const { apart } = this.setting;
    return apart !== undefined && apart.includes(one) !== apart.includes(other);
  }

  /**
   * With discovery, or after `forceLeave`, the ring must still have one leader and one holder, and must continue from the
   * latest commit if any live node has it.
   */
  #loseQuorum(isForced = false): void {
    const { around, nodes, setting } = this;
    const { history } = around;
    around.isVoid = setting.hasDiscovery !== true && setting.isDefault !== true && !isForced;
    const isKept = nodes.some(({ ring }) => {
      return (
        ring?.role.lead === undefined &&
        this.#ids.descends(ring?.replicated?.position.id ?? 0, history.tip)
      );
    });
    // The dead voters may have used terms that no live node has seen.
    history.leaders.clear();
    if (around.isVoid || isKept || setting.losesNothing === true) return;
    // All calls of the tick began before the loss, so the next ring must not grant them.
    const grants = new Map([...history.grants].filter(([key]) => key.startsWith("tick:")));
    Object.assign(history, emptyHistory(), { grants });
    this.map?.forget();
  }

  #listFor(i: number): NodeInput {
    const { hosts, time } = this.around;
    const names = [...hosts.entries()]
      .filter(([k, { state, isUnlisted }]) => k !== i && state !== "dead" && !isUnlisted)
      .map(([k]) => this.addressOf(k));
    const now = this.nodes[i]!.clockAt(time);
    const lists = { addresses: names as Address[], refusing: [], overdue: [] };
    const listing = { askedAt: now, asOf: now, hasSelf: true, ...lists };
    return { type: "command", command: { type: "listed", listing } };
  }

  #remembers(view: readonly ViewMember[]): boolean {
    const present = votersOf(view, ({ voterId }) => !this.around.forgotten.includes(voterId));
    return isQuorum(this.setting.rule, present);
  }

  #commandOf(body: Body<RingCommand>): NodeInput {
    return { type: "command", command: { ...body, ring: this.ringName } as RingCommand };
  }

  #newNode(i: number): ModelNode {
    const { slow } = this.setting;
    const rate = slow === undefined || slow === NAMES[i] ? 1 : 1.2;
    return new ModelNode(i, rate, this.#machine, this.#ids, this);
  }
}

function copyOf(around: Surroundings): Surroundings {
  const { hosts, history } = around;
  const maps = { leaders: new Map(history.leaders), grants: new Map(history.grants) };
  return { ...around, hosts: [...hosts], history: { ...history, ...maps } };
}
