/**
 * A simulated host, which has an address, clocks, sockets, and a process with an event loop.
 *
 *                  attach                     pause
 *     down ──────────────────▶ running ◀──────────────▶ paused
 *      ▲                          │          resume        │
 *      └────── kill, detach ──────┴────────── kill ────────┘
 *
 * The guest of a host is either a bare `NodeMachine` (`hosted-machine.ts`), or the transport of a
 * whole program (`programs/hosted-program.ts`). The address and the clocks outlive the guest.
 * @module
 */
import type { StreamInput } from "../../../hearsay/src/core/composition/index.ts";
import { NEVER, optionError } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address, Instant, Rng, StreamId } from "../../../hearsay/src/core/kernel/index.ts";
import type { Socket, TcpHost } from "../network/socket.ts";
import type { VirtualTcp } from "../network/tcp.ts";
import type { Datagram, UdpHost, VirtualUdp } from "../network/udp.ts";
import { checkCycle } from "../time/cycle.ts";
import type { Due } from "../time/timeline.ts";
import { EventLoop } from "./event-loop.ts";
import type { LoopOptions, LoopSurroundings } from "./event-loop.ts";
import { HostClock, MAX_DRIFT } from "./host-clock.ts";
import { fillsAcceptQueue } from "./pause-options.ts";
import type { PauseOptions } from "./pause-options.ts";

/** How long a killed container refuses dials before its network namespace is removed. */
const TEARDOWN_MS = 50;

/** The code that listens on the sockets of a host. The event loop calls it. */
export interface Guest {
  /** Whether the guest has no UDP socket. */
  readonly tcpOnly?: boolean;
  onDatagram(datagram: Datagram): void;
  onStream(socket: Socket, input: StreamInput): void;
  /** Called when a datagram was dropped because the receive buffer was full. */
  onOverflow?(): void;
  /** Called when the process resumes. `ms` is the duration of the pause on the host's clock. */
  onResume?(ms: number): void;
  /** Called when the rate of the host's clock has changed. */
  onDrift?(): void;
}

/** The services that a host needs from its fleet. */
export interface HostSurroundings extends LoopSurroundings {
  readonly tcp: VirtualTcp;
  readonly udp: Pick<VirtualUdp, "tap">;
  /** Called when an input arrives for a guest, before the input is queued in the event loop. */
  readonly received: ((host: VirtualHost, content: Uint8Array | string) => void) | undefined;
}

export class VirtualHost implements UdpHost, TcpHost {
  readonly name: string;
  readonly index: number;
  /**
   * Each host has its own random source, so that a restart does not change the random numbers of
   * other hosts.
   */
  readonly rng: Rng;
  readonly clock: HostClock = new HostClock();
  readonly sockets: Map<StreamId, Socket> = new Map();
  /** The address at which other hosts see this host. It equals `address` unless NAT rewrites it. */
  seenAs: Address;
  readonly #around: HostSurroundings;
  #address: Address;
  #loop: EventLoop;
  #guest: Guest | undefined;
  #pauses = 0;
  #pausedAt: Instant = NEVER;
  #accepted = 0;
  #stall: Due | undefined;

  constructor(name: string, index: number, address: Address, rng: Rng, around: HostSurroundings) {
    this.name = name;
    this.index = index;
    this.rng = rng;
    this.seenAs = address;
    this.#address = address;
    this.#around = around;
    this.#loop = new EventLoop(around, this.clock);
  }

  get address(): Address {
    return this.#address;
  }

  /** Whether a guest is listening on this host, even if its process is paused. */
  get alive(): boolean {
    return this.#guest !== undefined;
  }

  /** The event loop of the latest process. */
  get loop(): EventLoop {
    return this.#loop;
  }

  /** The number of times that the host has been paused. */
  get pauses(): number {
    return this.#pauses;
  }

  /** The time on the host's monotonic clock. */
  get now(): Instant {
    return this.clock.read(this.#around.timeline.now);
  }

  /** Starts a process with a new event loop. */
  boot(options: LoopOptions): EventLoop {
    this.#loop = new EventLoop(this.#around, this.clock, options);
    return this.#loop;
  }

  /** Makes a guest listen at an address that the fleet has assigned to this host. */
  attach(guest: Guest, address: Address): void {
    if (this.seenAs === this.#address) this.seenAs = address;
    this.#address = address;
    this.#guest = guest;
    this.#around.tcp.listen(this);
  }

  /** Detaches a guest that has closed its sockets. The guest's process keeps running. */
  detach(guest: Guest): void {
    if (this.#guest === guest) this.#guest = undefined;
  }

  /**
   * Kills the process, as `kill -9` does. The operating system closes the streams, and the process
   * runs no more code.
   */
  kill(): void {
    this.#around.tcp.kill(this);
    this.#guest = undefined;
    this.#loop.end();
    this.#around.counts.crashes++;
  }

  /** Removes the address after a `kill`, as the end of a container does. */
  vanish(afterMs: number = TEARDOWN_MS): void {
    this.#around.tcp.vanish(this, afterMs);
  }

  /** Restarts a TCP proxy in front of the host. */
  restartProxy(downMs: number): void {
    this.#around.tcp.restartProxy(this, downMs);
  }

  /** Pauses the process, as SIGSTOP does. @throws HearsayError `ERR_OPTION` */
  pause(options: PauseOptions = {}): void {
    this.#loop.pause(fillsAcceptQueue(options));
    this.#around.counts.pauses++;
    this.#pauses++;
    this.#pausedAt = this.now;
  }

  /** Resumes a paused process, as SIGCONT does. */
  resume(): void {
    if (!this.#loop.isPaused) return;
    this.#guest?.onResume?.(this.now - this.#pausedAt);
    this.#loop.resume();
  }

  /**
   * Blocks the event loop of each process for `forMs` in every `everyMs`. 0 clears the fault.
   * @throws HearsayError `ERR_OPTION`
   */
  stall(forMs: number, everyMs: number = 2 * forMs): void {
    if (forMs === 0) {
      if (this.#stall !== undefined) this.#loop.occupy(0);
      this.#stall = undefined;
      return;
    }
    checkCycle(forMs, everyMs);
    const stall: Due = {
      due: () => {
        if (this.#stall !== stall) return;
        this.#loop.occupy(forMs);
        this.#around.timeline.after(everyMs, stall);
      },
    };
    this.#stall = stall;
    stall.due();
  }

  /** Makes the clocks run fast by this fraction from now on. @throws HearsayError `ERR_OPTION` */
  drift(share: number): void {
    if (!(Math.abs(share) <= MAX_DRIFT)) throw optionError("share", "-0.5..0.5", share);
    this.clock.drift(share, this.#around.timeline.now);
    if (share !== 0) this.#around.counts.drifts++;
    this.#loop.rearm();
    this.#guest?.onDrift?.();
  }

  // The network calls the following methods.

  receive(datagram: Datagram): void {
    const guest = this.#guest;
    const { tap } = this.#around.udp;
    if (guest === undefined) return tap?.lost(`${this.name} is down`, datagram);
    this.#around.received?.(this, datagram.content as Uint8Array);
    if (guest.tcpOnly === true) return tap?.lost(`${this.name} has no UDP socket`, datagram);
    const hasCapacity = this.#loop.takeDatagram(datagram.size, () => guest.onDatagram(datagram));
    if (hasCapacity) return;
    tap?.lost(`the receive buffer of ${this.name} is full`, datagram);
    guest.onOverflow?.();
  }

  receiveStream(socket: Socket, input: StreamInput): void {
    const guest = this.#guest;
    if (guest === undefined) return;
    this.#around.received?.(this, input.type === "chunk" ? input.bytes : input.type);
    this.#loop.take(() => guest.onStream(socket, input));
  }

  admit(): boolean {
    return this.#loop.admit();
  }

  nextAccepted(): StreamId {
    return -++this.#accepted as StreamId;
  }
}
