/**
 * A virtual machine: its address, clocks and disk, and the process that runs there.
 *
 *     createNode ─▶ process ─ kill ─▶ no process ─ createNode ─▶ process …
 *                     the address, the clocks and the disk stay
 *
 * @module
 */
import type { StreamInput } from "../../composition/index.ts";
import { formatAddress, addressBytes, parseIp } from "../../kernel/index.ts";
import type { Address, Rng, StreamId } from "../../kernel/index.ts";
import type { Transport } from "../../runtime/index.ts";
import { addressOfIndex } from "../network/address-book.ts";
import type { AddressBook } from "../network/address-book.ts";
import { HostClock } from "../world/host-clock.ts";
import type { Socket, TcpHost } from "../network/socket.ts";
import type { VirtualTcp } from "../network/tcp.ts";
import type { Timeline } from "../time/timeline.ts";
import type { Datagram, UdpHost, VirtualUdp } from "../network/udp.ts";
import { EventLoop } from "./event-loop.ts";
import { VirtualDisk } from "./virtual-disk.ts";
import { VirtualTransport } from "./virtual-transport.ts";

/** What a machine needs of its cluster. */
export interface VirtualMachineSurroundings {
  readonly timeline: Timeline;
  readonly udp: VirtualUdp;
  readonly tcp: VirtualTcp;
  readonly addresses: AddressBook<VirtualMachine>;
  /** Wall-clock ms of the virtual world since 1970. */
  readonly epochMs: () => number;
  /** Called before a callback of a process runs. */
  readonly ran: () => void;
  /** Called when the socket of a process receives something. */
  readonly received: (machine: VirtualMachine, content: Uint8Array | string) => void;
}

const FIRST_FREE_PORT = 49_152;
/** Least age of a process when it creates its node. */
const STARTUP_MS = 100;
/**
 * Some processes have run for up to two days, so that a protocol which counts from 0 fails here as
 * on sockets.
 */
const MAX_DOUBLINGS = 20;

export class VirtualMachine implements UdpHost, TcpHost {
  readonly name: string;
  readonly index: number;
  readonly clock: HostClock = new HostClock();
  readonly disk: VirtualDisk;
  readonly sockets: Map<StreamId, Socket> = new Map();
  readonly #around: VirtualMachineSurroundings;
  readonly #rng: Rng;
  #address: Address;
  #loop: EventLoop | undefined;
  #transport: VirtualTransport | undefined;
  #accepted = 0;
  #nextPort = FIRST_FREE_PORT;

  constructor(name: string, index: number, rng: Rng, around: VirtualMachineSurroundings) {
    this.name = name;
    this.index = index;
    this.#rng = rng;
    this.#around = around;
    this.#address = addressOfIndex(index);
    this.disk = new VirtualDisk(around.timeline, rng.fork());
    around.addresses.enter(this.#address, this);
  }

  get address(): Address {
    return this.#address;
  }

  get seenAs(): Address {
    return this.#address;
  }

  /** Whether a process runs here. It can be paused. */
  get alive(): boolean {
    return this.#transport !== undefined;
  }

  get loop(): EventLoop | undefined {
    return this.#loop;
  }

  /** Starts a process after the earlier one has ended. */
  boot(): EventLoop {
    const { timeline, epochMs, ran } = this.#around;
    const startsAt =
      (STARTUP_MS + this.#rng.below(STARTUP_MS)) * (1 << this.#rng.below(MAX_DOUBLINGS));
    this.#loop = new EventLoop({ timeline, clock: this.clock, epochMs, startsAt, ran });
    return this.#loop;
  }

  /** As `kill -9`: the system resets the streams, and the process runs no more code. */
  kill(): void {
    const loop = this.#loop;
    if (loop === undefined) return;
    this.#around.tcp.kill(this);
    this.#transport = undefined;
    loop.end();
    this.disk.release(loop);
  }

  /** Makes the clocks fast by this share from now on. */
  drift(share: number): void {
    this.clock.drift(share, this.#around.timeline.now);
    this.#loop?.rearm();
  }

  /** The sockets of a process. */
  transport(loop: EventLoop, host: string, port: number, tcpOnly: boolean): Transport {
    const { udp, tcp } = this.#around;
    const transport: VirtualTransport = new VirtualTransport({
      host: this,
      loop,
      udp,
      tcp,
      tcpOnly,
      bind: () => {
        this.#move(this.#wanted(host, port));
        this.#transport = transport;
        return this.#address;
      },
      released: () => {
        if (this.#transport === transport) this.#transport = undefined;
      },
    });
    return transport;
  }

  // Called by the network.

  receive(datagram: Datagram): void {
    if (this.#transport === undefined) return;
    this.#around.received(this, datagram.content as Uint8Array);
    this.#transport.receive(datagram);
  }

  nextAccepted(): StreamId {
    return -++this.#accepted as StreamId;
  }

  hear(socket: Socket, input: StreamInput): void {
    if (this.#transport === undefined) return;
    this.#around.received(this, input.type === "chunk" ? input.bytes : input.type);
    this.#transport.hear(socket, input);
  }

  /**
   * `0.0.0.0` means the machine's own address, and port 0 a free one. Every other address is used
   * as it is.
   */
  #wanted(host: string, port: number): Address {
    const own = addressBytes(addressOfIndex(this.index));
    const asked = parseIp(host);
    const ip = asked === undefined || asked.every((byte) => byte === 0) ? own : asked;
    if (port !== 0) return formatAddress(ip, port) as Address;
    const { addresses } = this.#around;
    // Several machines may share an address, such as 127.0.0.1.
    let free: Address;
    do free = formatAddress(ip, this.#nextPort++) as Address;
    while (addresses.at(free) !== undefined);
    return free;
  }

  #move(address: Address): void {
    const { addresses } = this.#around;
    if (addresses.at(address) === this) return;
    addresses.check(address);
    addresses.leave(this.#address, this);
    addresses.enter(address, this);
    this.#address = address;
  }
}
