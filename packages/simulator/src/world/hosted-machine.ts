/**
 * Runs a bare `NodeMachine` as the guest of a host. This class has the role that the driver has in
 * a real node.
 *
 *     host ── datagram, stream ──▶ open the envelope ──▶ machine ── effects ──▶ UDP, TCP, events
 *                                                           └── deadline ──▶ DeadlineTimer
 *
 * @module
 */
import type { Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import type { HandshakeUse } from "../../../hearsay/src/core/codec/index.ts";
import { NodeMachine } from "../../../hearsay/src/core/composition/index.ts";
import type {
  NodeEffects,
  NodeInput,
  Packet,
  PeerTable,
  StreamInput,
} from "../../../hearsay/src/core/composition/index.ts";
import { RecentTroubles } from "../../../hearsay/src/runtime/driver/recent-troubles.ts";
import { DecodeError, HearsayError, isBytes } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Address,
  Command,
  Instant,
  NodeEvent,
  PeerId,
  Rng,
  Saved,
  StreamId,
  StreamPart,
} from "../../../hearsay/src/core/kernel/index.ts";
import { DeadlineTimer } from "./deadline-timer.ts";
import type { TimedMachine } from "./deadline-timer.ts";
import type { Fleet } from "./fleet.ts";
import { HostDrops } from "./host-drops.ts";
import { HostStreams } from "./host-streams.ts";
import type { StreamUser } from "./host-streams.ts";
import type { HostCounts, Memory, NodeContext, NodeEnvelopes, NodeSpec } from "./node-spec.ts";
import type { Trace } from "./trace.ts";
import type { PauseOptions } from "./pause-options.ts";
import type { Guest, VirtualHost } from "./virtual-host.ts";
import type { WorldSend } from "./world-options.ts";
import type { Socket } from "../network/socket.ts";
import { inputOf, poison } from "../network/udp.ts";
import type { Datagram, PacketEnvelope } from "../network/udp.ts";

/** The services of the world that a machine uses. All machines share one such object. */
export interface MachineSurroundings {
  readonly fleet: Fleet;
  /** Returns the envelopes of a node. It is called once for each node. */
  envelopes(node: string): NodeEnvelopes;
  /** Returns the peer table for a process that is starting. */
  peers(): PeerTable;
  /** The trace writer, if the world records a trace. */
  readonly trace: Trace | undefined;
  /** Whether each process has its own peer table. */
  readonly ownPeers: boolean;
  /** Called when the machine has handled an input. */
  stepped(node: string, input: NodeInput["type"]): void;
  /** Called when the machine sends a packet or dials, if the world has an observer. */
  readonly sent: ((sent: WorldSend) => void) | undefined;
  /** Called when a tenant reports an event. */
  record(node: string, event: NodeEvent): void;
}

const TIMEOUT: NodeInput = { type: "timeout" };

export class HostedMachine implements Guest, NodeEffects, StreamUser, TimedMachine {
  readonly host: VirtualHost;
  readonly #name: string;
  readonly #envelope: PacketEnvelope;
  readonly #streams: HostStreams;
  readonly #timer: DeadlineTimer;
  readonly #spec: NodeSpec;
  readonly #around: MachineSurroundings;
  /** The random source of the current process. */
  #rng: Rng;
  #machine: NodeMachine | undefined;
  /** The protocols of the latest process. */
  tenants: readonly Tenant[] = [];
  /** The context of the current tenants. The next field counts the processes that have started. */
  #context: NodeContext | undefined;
  #processId = 0;
  /**
   * The data that the application had stored at the latest crash. `#oldMemory` is the data at the
   * first crash.
   */
  #memory: unknown;
  #oldMemory: unknown;

  #troubles = new RecentTroubles();
  readonly #drops = new HostDrops();

  #inputs = 0;

  constructor(host: VirtualHost, spec: NodeSpec, around: MachineSurroundings) {
    const { tcp, udp, timeline } = around.fleet;
    const { packets, streams } = around.envelopes(host.name);
    this.host = host;
    this.#name = host.name;
    this.#spec = spec;
    this.#around = around;
    this.#rng = host.rng;
    this.#envelope = packets;
    this.#streams = new HostStreams(this, tcp, streams, udp.mode);
    this.#timer = new DeadlineTimer(this, host, timeline);
    host.boot({ bufferBytes: spec.socketBufferBytes, onDrained: () => this.#timer.rearm() });
  }

  /** The total number of inputs that all processes of this node have handled. */
  get inputs(): number {
    return this.#inputs;
  }

  /**
   * The senders that the current process has recently refused, and the recent pauses of that
   * process.
   */
  get troubles(): RecentTroubles {
    return this.#troubles;
  }

  get counts(): HostCounts {
    return this.#drops.counts;
  }

  /** @throws HearsayError `ERR_STATE` if the node is down */
  get machine(): NodeMachine {
    if (this.#machine === undefined) throw this.#stateError("running", "down");
    return this.#machine;
  }

  /**
   * Starts a process.
   * @param memory the stored data that the application finds on its disk
   * @throws HearsayError `ERR_STATE` if the node is already running, or if `memory` needs stored
   * data but the node stores none; `ERR_ADDRESS_IN_USE`
   */
  start(address: Address = this.host.address, memory: Memory = "none"): void {
    const { host } = this;
    const { fleet } = this.#around;
    if (host.alive) throw this.#stateError("down", "running");
    if (memory !== "none" && this.#spec.remember === undefined) {
      throw this.#stateError("a node that stores data", "a node that stores nothing");
    }
    fleet.assign(host, address);
    const name = this.#spec.name ?? this.#name;
    const peers = this.#around.peers();
    const epochMs = fleet.epochMs() + host.clock.wallMs;
    const epoch = Math.max(0, Math.floor(epochMs / 1000));
    const { now } = host;
    this.#context = { name, address, peers, epoch, now };
    if (memory !== "none") {
      this.#context = { ...this.#context, memory: this.#recalled(memory) };
    }
    this.#machine = this.#make(this.#context);
    this.#processId++;
    fleet.counts.start(
      this.#processId > 1,
      address !== host.address,
      memory,
      host.clock.wallMs !== 0,
    );
    host.loop.reuse();
    host.attach(this, address);
    this.#rng = host.rng.fork();
    if (this.#around.ownPeers) {
      this.#around.trace?.start(this.#name, this.#machine, peers, now, this.#rng);
    }
    this.#drops.clear();
    this.#troubles = new RecentTroubles();
    this.handle({ type: "start" });
  }

  /**
   * Saves the machine's state, and replaces the machine with a new one that uses another peer
   * table. Call the returned function to restore the state after the peer table has been restored.
   */
  renew(peers: PeerTable, through: <T extends Saved>(saved: T) => T): () => void {
    const saved = through(this.machine.save());
    this.#context = { ...(this.#context as NodeContext), peers };
    const machine = this.#make(this.#context);
    this.#machine = machine;
    return () => machine.restore(saved);
  }

  /** The peer table of the current process. */
  get peers(): PeerTable | undefined {
    return this.#context?.peers;
  }

  /** Kills the process, as `kill -9` does. */
  kill(): void {
    this.#memory = this.#spec.remember?.(this.machine);
    this.#oldMemory ??= this.#memory;
    this.host.kill();
    this.#streams.clear();
    this.#timer.stop();
    this.#machine = undefined;
  }

  /** @throws HearsayError `ERR_STATE` if the node is down */
  pause(options?: PauseOptions): void {
    if (!this.host.alive) throw this.#stateError("running", "down");
    this.host.pause(options);
  }

  /** @throws HearsayError `ERR_STATE` unless the node is paused */
  resume(): void {
    const { alive, loop } = this.host;
    if (!loop.isPaused) throw this.#stateError("paused", alive ? "running" : "down");
    this.host.resume();
  }

  /** Sends a command to a tenant. A paused process receives the command when it resumes. */
  command(tenant: string, command: Command): void {
    if (!this.host.alive) throw this.#stateError("running", "down");
    this.host.loop.take(() => this.handle({ type: "command", tenant, command }));
  }

  // The host calls the following methods.

  onDatagram(datagram: Datagram): void {
    let input: NodeInput;
    try {
      input = inputOf(datagram, this.#envelope);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return this.refused(error, datagram.from);
    }
    this.handle(input);
    // The bytes are valid only during the call. Overwriting them exposes a machine that keeps them.
    if (isBytes(datagram.content)) poison(datagram.content);
  }

  onStream(socket: Socket, input: StreamInput): void {
    this.#streams.deliver(socket, input);
  }

  onOverflow(): void {
    this.#drops.overflow();
  }

  onResume(ms: number): void {
    this.#troubles.wokeLate(ms, this.host.now);
  }

  onDrift(): void {
    this.#timer.rearm();
  }

  // The machine calls the following methods.

  datagram(to: Address, _peer: PeerId, packet: Packet, checksum: boolean): void {
    this.#around.sent?.({ node: this.#name, to, packet });
    this.#around.fleet.udp.send(this.host, this.#envelope, to, packet, checksum);
  }

  open(stream: StreamId, to: Address, handshake?: HandshakeUse): void {
    this.#around.sent?.({ node: this.#name, to, packet: undefined });
    this.#streams.open(stream, to, handshake);
  }

  requireHandshake(stream: StreamId): void {
    this.#streams.requireHandshake(stream);
  }

  write(stream: StreamId, bytes: Uint8Array): void {
    this.#streams.write(stream, bytes);
  }

  writePart(stream: StreamId, part: StreamPart): void {
    this.#streams.writePart(stream, part);
  }

  finish(stream: StreamId): void {
    this.#streams.finish(stream);
  }

  abort(stream: StreamId): void {
    this.#streams.abort(stream);
  }

  notify(event: NodeEvent): void {
    this.#around.record(this.#name, event);
  }

  // `HostStreams` calls the following methods.

  handle(input: NodeInput): void {
    const { machine } = this;
    const around = this.#around;
    const { now } = this.host;
    this.#inputs++;
    if (around.trace === undefined) machine.handle(input, now, this.#rng, this);
    else around.trace.handle(this.#name, machine, input, now, this.#rng, this);
    // An observer of an event may have killed the node.
    if (this.#machine !== undefined) this.#timer.rearm();
    around.stepped(this.#name, input.type);
  }

  /**
   * Queues an input that does not come from the network because nothing was sent, such as a local
   * failure.
   */
  handleLater(input: StreamInput): void {
    const processId = this.#processId;
    const due = (): void => {
      if (this.#processId === processId) this.host.loop.take(() => this.handle(input));
    };
    this.#around.fleet.timeline.after(0, { due });
  }

  refused(error: DecodeError, from: Address): void {
    this.#around.fleet.counts.refused++;
    this.#troubles.refused(error.reason, from, this.host.now);
    this.#drops.refuse(error);
  }

  // The timer uses the following members.

  get deadline(): Instant {
    return this.machine.deadline;
  }

  timeout(): void {
    this.handle(TIMEOUT);
  }

  #make(context: NodeContext): NodeMachine {
    const { name, address, peers } = context;
    const tenants = this.#spec.tenants(context);
    this.tenants = tenants;
    const envelopeBytes = this.#envelope.overheadBytes;
    const { hasHandshake } = this.#streams;
    const config = this.#spec.config ?? {};
    return new NodeMachine({ name, address, peers, tenants, envelopeBytes, hasHandshake, config });
  }

  /** Returns the stored data that the application finds after a restart. */
  #recalled(memory: Memory): unknown {
    if (memory === "old") return this.#oldMemory;
    return memory === "torn" ? this.#spec.tear?.(this.#memory) : this.#memory;
  }

  #stateError(expected: string, received: string): HearsayError {
    const message = `node ${this.#name}: expected it to be ${expected}, but it is ${received}`;
    return new HearsayError("ERR_STATE", message, { option: this.#name, expected, received });
  }
}
