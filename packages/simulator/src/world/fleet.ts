/**
 * All hosts of a simulation, with their timeline and the network between them.
 *
 *     World, Cluster ─── HostedMachine ──┐
 *                                        ├──▶ VirtualHost ──▶ EventLoop
 *     VirtualCluster ─── HostedProgram ──┘         │
 *                                                Fleet: timeline, addresses, UDP, TCP, link faults
 *
 * @module
 */
import { addressHost, HearsayError, later } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address, Rng } from "../../../hearsay/src/core/kernel/index.ts";
import { AddressBook, addressOfIndex } from "../network/address-book.ts";
import type { NetworkOptions } from "../network/network-options.ts";
import { Network } from "../network/network.ts";
import { VirtualTcp } from "../network/tcp.ts";
import { VirtualUdp } from "../network/udp.ts";
import type { WireMode } from "../network/udp.ts";
import { Timeline } from "../time/timeline.ts";
import { NodeCounters } from "./node-counts.ts";
import { VirtualHost } from "./virtual-host.ts";
import type { HostSurroundings } from "./virtual-host.ts";
import { WorldLinks } from "./world-links.ts";
import type { LinkSurroundings } from "./world-links.ts";

export interface FleetOptions {
  readonly rng: Rng;
  readonly network?: NetworkOptions | undefined;
  /** @default "bytes" */
  readonly wire?: WireMode | undefined;
  /**
   * The initial time of a correct wall clock, in milliseconds since 1970.
   * @default 1700000000000
   */
  readonly originMs?: number | undefined;
  readonly ran?: HostSurroundings["ran"];
  readonly received?: HostSurroundings["received"];
  readonly onLinkFault?: LinkSurroundings["onFault"];
  /** Creates the error for an unknown host name. */
  readonly unknownName?: (name: string) => HearsayError;
}

/** A round number that is a time in November 2023, so that timestamps have a realistic length. */
const ORIGIN_MS = 1_700_000_000_000;

export class Fleet implements HostSurroundings {
  readonly timeline: Timeline = new Timeline();
  readonly counts: NodeCounters = new NodeCounters();
  readonly network: Network;
  readonly udp: VirtualUdp;
  readonly tcp: VirtualTcp;
  readonly links: WorldLinks;
  readonly ran: HostSurroundings["ran"];
  readonly received: HostSurroundings["received"];
  originMs: number;
  readonly #rng: Rng;
  readonly #unknownName: (name: string) => HearsayError;
  readonly #byName = new Map<string, VirtualHost>();
  readonly #addresses = new AddressBook<VirtualHost>();
  /**
   * The former addresses of hosts that have moved to another port of the same IP address. Such a
   * host refuses connections to its former port.
   */
  readonly #closedPorts = new Map<Address, VirtualHost>();

  /** @throws HearsayError `ERR_OPTION` */
  constructor(options: FleetOptions) {
    const { timeline } = this;
    const hostAt = (address: Address): VirtualHost | undefined => this.at(address);
    this.#rng = options.rng;
    this.#unknownName = options.unknownName ?? unknownNameError;
    this.ran = options.ran;
    this.received = options.received;
    this.originMs = options.originMs ?? ORIGIN_MS;
    this.network = new Network(this.#rng.fork(), options.network, timeline);
    this.udp = new VirtualUdp(timeline, this.network, hostAt, options.wire ?? "bytes");
    this.tcp = new VirtualTcp(timeline, this.network, hostAt, (at) => this.#closedPorts.get(at));
    this.links = new WorldLinks(this.network, {
      indexOf: (name) => this.get(name).index,
      after: (ms, act) => timeline.schedule(later(timeline.now, ms), { due: act }),
      silence: (ways) => {
        for (const host of this.hosts) this.tcp.silence(host, ways);
      },
      onFault: options.onLinkFault,
      endSilence: () => this.tcp.endSilence(),
      freed: () => {
        this.tcp.flush();
        this.udp.flush();
      },
    });
  }

  /** All hosts, in the order in which they were added. */
  get hosts(): readonly VirtualHost[] {
    return [...this.#byName.values()];
  }

  get names(): readonly string[] {
    return [...this.#byName.keys()];
  }

  /** The default address of the next host that is added. */
  get nextAddress(): Address {
    return addressOfIndex(this.#byName.size);
  }

  /** The wall-clock time in milliseconds since 1970, unaffected by clock faults. */
  epochMs(): number {
    return this.originMs + this.timeline.now;
  }

  find(name: string): VirtualHost | undefined {
    return this.#byName.get(name);
  }

  /** @throws HearsayError `ERR_OPTION` */
  get(name: string): VirtualHost {
    const host = this.#byName.get(name);
    if (host === undefined) throw this.#unknownName(name);
    return host;
  }

  at(address: Address): VirtualHost | undefined {
    return this.#addresses.at(address);
  }

  /**
   * Returns the name of the host at an address, or else the address. A stream comes from an
   * ephemeral port, so the IP address alone also matches.
   */
  nameAt(address: Address): string {
    const known = this.at(address);
    if (known !== undefined) return known.name;
    const ip = addressHost(address);
    return this.#byName.values().find((host) => addressHost(host.address) === ip)?.name ?? address;
  }

  /** Adds a host, which is initially down. */
  add(name: string, address: Address = this.nextAddress): VirtualHost {
    const host = new VirtualHost(name, this.#byName.size, address, this.#rng.fork(), this);
    this.#byName.set(name, host);
    this.#addresses.enter(address, host);
    return host;
  }

  /** Checks that no live host has this address. @throws HearsayError `ERR_ADDRESS_IN_USE` */
  claim(address: Address): void {
    if (this.#addresses.check(address) === "takenOver") this.counts.takenOver++;
  }

  /** Assigns an address to a host that is down. @throws HearsayError `ERR_ADDRESS_IN_USE` */
  assign(host: VirtualHost, address: Address): void {
    if (this.at(address) === host) return;
    this.claim(address);
    this.#addresses.leave(host.address, host);
    if (addressHost(host.address) === addressHost(address))
      this.#closedPorts.set(host.address, host);
    this.#addresses.enter(address, host);
  }

  /** Sets the address at which other hosts see a host. @throws HearsayError `ERR_ADDRESS_IN_USE` */
  rewrite(host: VirtualHost, seenAs: Address = host.address): void {
    const isOwn = seenAs === host.address;
    if (!isOwn && this.at(seenAs) !== host) this.claim(seenAs);
    if (host.seenAs !== host.address) this.#addresses.leave(host.seenAs, host);
    host.seenAs = seenAs;
    if (!isOwn) this.#addresses.enter(seenAs, host);
  }

  /** Clears all faults of the network and the hosts, except for crashes and clock jumps. */
  calm(): void {
    this.tcp.outages.restoreProxies();
    this.links.calm();
    for (const host of this.hosts) {
      host.resume();
      host.loop.slow(0);
      host.stall(0);
      host.drift(0);
      this.rewrite(host);
    }
  }
}

export function unknownNameError(name: string): HearsayError {
  return new HearsayError("ERR_OPTION", `no node is named ${JSON.stringify(name)}`, {
    option: "name",
    expected: "the name of a node",
    received: name,
  });
}
