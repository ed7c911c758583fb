/**
 * The machines of a virtual cluster and the network between them.
 * @module
 */
import type { Rng } from "../../kernel/index.ts";
import { AddressBook } from "../network/address-book.ts";
import type { NetworkOptions } from "../network/network-options.ts";
import { Network } from "../network/network.ts";
import { VirtualTcp } from "../network/tcp.ts";
import { VirtualUdp } from "../network/udp.ts";
import { WorldLinks } from "../world/world-links.ts";
import { VirtualMachine } from "./virtual-machine.ts";
import type { VirtualMachineSurroundings } from "./virtual-machine.ts";

export interface VirtualMachinesOptions extends Pick<
  VirtualMachineSurroundings,
  "timeline" | "epochMs" | "ran" | "received"
> {
  readonly rng: Rng;
  readonly network: NetworkOptions | undefined;
  /** @throws HearsayError if there is no such machine */
  readonly indexOf: (name: string) => number;
}

export class VirtualMachines {
  readonly links: WorldLinks;
  readonly #rng: Rng;
  readonly #around: VirtualMachineSurroundings;
  readonly #machines = new Map<string, VirtualMachine>();

  constructor({ rng, network: options, indexOf, ...others }: VirtualMachinesOptions) {
    const { timeline } = others;
    const addresses = new AddressBook<VirtualMachine>();
    const network = new Network(rng.fork(), options, timeline);
    const udp = new VirtualUdp(timeline, network, (address) => addresses.at(address), "bytes");
    const tcp = new VirtualTcp(timeline, network, (address) => addresses.at(address));
    this.#rng = rng;
    this.#around = { ...others, addresses, udp, tcp };
    this.links = new WorldLinks(network, {
      indexOf,
      after: (ms, act) => timeline.after(ms, { due: act }),
      freed: () => {
        tcp.flush();
        udp.flush();
      },
    });
  }

  get all(): readonly VirtualMachine[] {
    return [...this.#machines.values()];
  }

  get(name: string): VirtualMachine | undefined {
    return this.#machines.get(name);
  }

  /** The machine with this name. Creates it if there is none. */
  need(name: string): VirtualMachine {
    const known = this.#machines.get(name);
    if (known !== undefined) return known;
    const machine = new VirtualMachine(name, this.#machines.size, this.#rng.fork(), this.#around);
    this.#machines.set(name, machine);
    return machine;
  }
}
