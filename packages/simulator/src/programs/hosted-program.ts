/**
 * The resources that a program has on its host besides the event loop: a disk, and the sockets that
 * the program binds.
 *
 *     createNode ─▶ process ─ kill ─▶ no process ─ createNode ─▶ process …
 *                     the address, the clocks and the disk persist
 *
 * @module
 */
import { addressBytes, formatAddress, parseIp } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address, Rng } from "../../../hearsay/src/core/kernel/index.ts";
import { noop } from "../../../hearsay/src/runtime/noop.ts";
import type { SimulatedNodes } from "../../../hearsay/src/node/simulated-nodes.ts";
import type { Transport } from "../../../hearsay/src/runtime/host/transport.ts";
import { addressOfIndex } from "../network/address-book.ts";
import type { EventLoop } from "../world/event-loop.ts";
import type { Fleet } from "../world/fleet.ts";
import type { VirtualHost } from "../world/virtual-host.ts";
import type { TimelineLog } from "../timeline/timeline-log.ts";
import { runAs } from "./callers.ts";
import { ProcessGlobals, runIn } from "./globals/virtual-globals.ts";
import type { LatestNode } from "./latest-node.ts";
import { VirtualDisk } from "./virtual-disk.ts";
import { VirtualTransport } from "./virtual-transport.ts";

/** The first dynamic port (RFC 6335, section 6). */
const FIRST_FREE_PORT = 49_152;
/**
 * The minimum uptime of a process when it creates its node. It is about the start-up time of
 * Node.js.
 */
const STARTUP_MS = 100;
/**
 * The limit on how often the initial uptime of a process is doubled. Some processes start with an
 * uptime of up to a day (200 ms × 2¹⁹), so that a protocol which assumes that its clock starts at 0
 * fails in the simulator as it would in production.
 */
const MAX_DOUBLINGS = 20;

/** Learns the faults of the disk, and which machine's callback has thrown an error. */
type ProgramLog = Pick<TimelineLog, "fault" | "failure">;

export class HostedProgram {
  readonly host: VirtualHost;
  readonly disk: VirtualDisk;
  /** The node of the latest process, or `undefined` until that process has created a node. */
  latest: LatestNode | undefined;
  /** Whether the latest process has created a gossip node. */
  runsGossip = false;
  readonly #fleet: Fleet;
  readonly #log: ProgramLog | undefined;
  #globals: ProcessGlobals | undefined;
  #nextPort = FIRST_FREE_PORT;

  /** Adds the program's host to the fleet. */
  constructor(name: string, fleet: Fleet, log?: ProgramLog) {
    this.#log = log;
    this.host = fleet.add(name);
    this.disk = new VirtualDisk(fleet.timeline, this.host.rng.fork(), (words) =>
      log?.fault("disk", `disk ${name} ${words}`, [name]),
    );
    this.#fleet = fleet;
  }

  /** The globals of the latest process, if they are virtual. */
  get globals(): ProcessGlobals | undefined {
    return this.#globals;
  }

  /**
   * Starts a process, and kills the previous process.
   * @param virtual if given, the process gets its own virtual globals
   */
  boot(virtual?: { readonly rng: Rng; readonly nodes: SimulatedNodes }): EventLoop {
    const { rng } = this.host;
    this.kill();
    const startsAt = (STARTUP_MS + rng.below(STARTUP_MS)) * (1 << rng.below(MAX_DOUBLINGS));
    this.latest = undefined;
    this.runsGossip = false;
    const loop: EventLoop = this.host.boot({
      startsAt,
      enter: (task) => {
        try {
          runAs(loop, globals === undefined ? task : () => runIn(globals, task));
        } catch (error) {
          this.#log?.failure(error, this.host.name);
          throw error;
        }
      },
    });
    const globals = virtual && new ProcessGlobals(loop, virtual.rng, virtual.nodes);
    this.#globals = globals;
    return loop;
  }

  /** Runs a task as code of the latest process. */
  enter<T>(task: () => T): T {
    return runAs(this.host.loop, () => runIn(this.#globals, task));
  }

  kill(): void {
    this.host.kill();
    this.disk.release(this.host.loop);
    this.#globals?.timers.end();
    this.latest?.release();
  }

  /** Creates the transport through which a process uses its sockets. */
  transport(
    loop: EventLoop,
    ip: string,
    port: number,
    tcpOnly: boolean,
    onClosed: () => void = noop,
  ): Transport {
    const { udp, tcp } = this.#fleet;
    const assign = (): Address => {
      const address = this.#addressFor(ip, port);
      this.#fleet.assign(this.host, address);
      return address;
    };
    return new VirtualTransport({ host: this.host, loop, udp, tcp, tcpOnly, assign, onClosed });
  }

  /**
   * Returns the address to bind. `0.0.0.0` selects the host's own IP address, and port 0 selects a
   * free port.
   */
  #addressFor(text: string, port: number): Address {
    const own = addressBytes(addressOfIndex(this.host.index));
    const asked = parseIp(text);
    const ip = asked === undefined || asked.every((byte) => byte === 0) ? own : asked;
    if (port !== 0) return formatAddress(ip, port) as Address;
    // Skip ports that are in use, because several hosts may share an IP address such as 127.0.0.1.
    let free: Address;
    do free = formatAddress(ip, this.#nextPort++) as Address;
    while (this.#fleet.at(free) !== undefined);
    return free;
  }
}
