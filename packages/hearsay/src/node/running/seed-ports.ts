/**
 * Implements the option `serf.ownPortFirst`: a seed without a port is tried on this node's port, as
 * in memberlist's `resolveAddr`, and then on 7946. Trying both ports at once would merge two
 * clusters that run on the same hosts.
 * @module
 */
import { addressHost, splitHostPort } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import type { Ports, Resolver } from "../../runtime/host/clock.ts";
import { DEFAULT_PORT } from "../../runtime/options/network-options.ts";
import type { ResolvedNodeOptions } from "../options/resolve-options.ts";
import { isLoopbackAddress } from "../../runtime/discovery/address-guard.ts";
import type { JoinResult, JoinRounds } from "../../gossip/bootstrap/protocol/index.ts";

type HostDependencies = Pick<Ports, "resolver" | "ownHosts">;
type Join = (addresses: readonly Address[]) => Promise<JoinResult>;

export class SeedPorts implements Resolver {
  readonly #resolver: Resolver;
  readonly #ownPort: number;
  readonly #isSelf: (address: Address) => boolean;
  /**
   * The most recently resolved addresses of each seed. A fallback address on port 7946 maps to the
   * address that is tried before it.
   */
  readonly #seeds = new Map<string, Map<Address, Address | undefined>>();
  #answered: readonly Address[] = [];

  /** Returns `undefined` if the node has only one port to try. */
  static of(
    { bind, serf }: Pick<ResolvedNodeOptions, "bind" | "serf">,
    ports: HostDependencies,
    self: Address,
  ): SeedPorts | undefined {
    const hasTwo = serf.ownPortFirst === true && bind.port !== 0 && bind.port !== DEFAULT_PORT;
    return hasTwo ? new SeedPorts(bind, ports, self) : undefined;
  }

  private constructor(
    bind: ResolvedNodeOptions["bind"],
    { resolver, ownHosts }: HostDependencies,
    self: Address,
  ) {
    this.#resolver = resolver;
    this.#ownPort = bind.port;
    this.#isSelf = (address) => {
      const host = addressHost(address);
      if (address === self || host === bind.host) return true;
      if (bind.host !== "0.0.0.0" && bind.host !== "::") return false;
      return isLoopbackAddress(address) || ownHosts?.()?.includes(host) === true;
    };
  }

  /** Resolves a seed. If the seed has no port, each of its hosts is returned with both ports. */
  async resolve(...call: Parameters<Resolver["resolve"]>): Promise<readonly Address[]> {
    const addresses = await this.#resolver.resolve(...call);
    const [seed] = call;
    const hasPort = splitHostPort(seed)?.port !== undefined;
    const tried = new Map<Address, Address | undefined>();
    for (const address of addresses) {
      const first = hasPort ? address : (address.replace(/\d+$/u, `${this.#ownPort}`) as Address);
      tried.set(first, undefined);
      if (!hasPort) tried.set(address, first);
    }
    this.#seeds.set(seed, tried);
    return [...tried.keys()];
  }

  async join(addresses: readonly Address[], join: Join): Promise<JoinResult> {
    const rounds = this.rounds(addresses);
    let round = rounds.next();
    while (round.done !== true) round = rounds.next(await join(round.value));
    return round.value;
  }

  /** A seed counts as failed only if neither port answers, and never if it is this node. */
  *rounds(addresses: readonly Address[]): JoinRounds {
    const fallbacks = [...this.#fallbacks()].filter(([address]) => addresses.includes(address));
    const first = yield addresses.filter((one) => !fallbacks.some(([other]) => other === one));
    const due = fallbacks.filter(([, own]) => this.#isSelf(own) || !first.contacted.includes(own));
    const second = yield due.map(([address]) => address);
    this.#answered = second.contacted;
    const contacted = new Set([...first.contacted, ...second.contacted]);
    const settled = new Set<string>();
    for (const [address, own] of due) {
      if (contacted.has(address)) contacted.delete(own);
      else if (this.#isSelf(own)) contacted.add(own);
      else continue;
      settled.add(address).add(own);
    }
    const failed = [...first.failed, ...second.failed].filter((one) => !settled.has(one.address));
    return { contacted: [...contacted], failed };
  }

  /**
   * Selects the addresses to ask for lost members. A node that knows other members skips port 7946,
   * unless it joined through that port.
   */
  toAsk(addresses: readonly Address[], hasOthers: boolean): readonly Address[] {
    if (!hasOthers) return addresses;
    const fallbacks = this.#fallbacks();
    return addresses.filter((one) => !fallbacks.has(one) || this.#answered.includes(one));
  }

  /**
   * Maps each fallback address to the address that is tried before it. An address is not a fallback
   * if another seed names it with an explicit port.
   */
  #fallbacks(): Map<Address, Address> {
    const all = [...this.#seeds.values()].flatMap((tried) => Array.from(tried));
    const fallbacks = new Map(all.filter((pair): pair is [Address, Address] => !!pair[1]));
    for (const [address, first] of all) if (first === undefined) fallbacks.delete(address);
    return fallbacks;
  }
}
