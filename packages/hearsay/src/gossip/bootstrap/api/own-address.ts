/**
 * Chooses the address that a node advertises on a host with several networks, before the node
 * starts. In order of preference, the address is:
 *
 *     1  an address of this host that discovery or the seeds list
 *     2  the source address of the routes to most listed instances
 *     3  the most likely address of the host
 *
 * If the host has only a loopback address so far, a node that needs to reach other hosts first
 * waits for another address.
 * @see docs/internals/discovery.md#choosing-the-address
 * @module
 */
import { ANSWER_MS } from "../protocol/index.ts";
import { resolveCompositionConfig } from "../../../core/composition/index.ts";
import { addressHost, HearsayError, later, SECOND_MS } from "../../../core/kernel/index.ts";
import type { AbortSignalLike, Address } from "../../../core/kernel/index.ts";
import type { Ports } from "../../../runtime/host/clock.ts";
import type { HostNetworks } from "../../../runtime/host/networks.ts";
import { isLoopbackAddress } from "../../../runtime/discovery/address-guard.ts";
import type { AddressTroubles } from "../../../runtime/discovery/address-guard.ts";
import { ListedInstances } from "./listed-instances.ts";
import type { CheckedNetworkOptions } from "../../../runtime/options/network-options.ts";
import type { CompositionConfig } from "../../../core/composition/index.ts";

type Options = Pick<
  CheckedNetworkOptions,
  "name" | "cluster" | "bind" | "advertise" | "transport" | "discovery" | "seeds" | "logger"
> & { readonly composition: Partial<CompositionConfig>; readonly aloneAfterMs: number };

/** The values that override the node's options of the same names. */
export interface OwnAddress extends Pick<Options, "advertise" | "composition"> {
  /** Set if the address is a guess. It reports a later list that contradicts the guess. */
  readonly checkList?: (listed: readonly Address[]) => void;
}

/**
 * How long `start()` waits for the host's first address, or for a discovery provider's first entry
 * on a host with several networks. CoreDNS caches a negative answer for 30 s.
 */
const MAX_ADDRESS_WAIT_MS = 30 * SECOND_MS;
/**
 * The number of discovered addresses whose routes a starting node looks up. Further addresses are
 * ignored.
 */
const MAX_ROUTED = 32;

/**
 * Chooses the address to advertise. Returns `undefined` immediately if the node has no choice, or
 * has neither discovery nor seeds to base a choice on.
 * @param signal The signal that aborts when the node stops.
 */
export function chooseOwnAddress(
  options: Options,
  ports: Ports,
  troubles: AddressTroubles,
  signal: AbortSignalLike,
): Promise<OwnAddress> | undefined {
  const { advertise, bind, discovery, seeds, transport } = options;
  if (advertise !== undefined && ports.choice?.isAddressGuessed !== true) return undefined;
  if (transport !== undefined || (discovery === undefined && seeds.length === 0)) return undefined;
  const evidence = new ListedInstances(options, ports, troubles, signal);
  const search = (): Promise<OwnAddress> | undefined => {
    const networks = ports.networks?.(bind.host, advertise);
    return networks && new AddressSearch(options, ports, troubles, networks, evidence).run();
  };
  const loopback = advertise === undefined ? loopbackFallback(options, ports) : undefined;
  if (loopback === undefined) return search();
  return awaitNetwork(options, ports, troubles, evidence, loopback).then(
    () => search() ?? { advertise, composition: options.composition },
  );
}

/**
 * Returns the loopback address that a node bound to a wildcard address would advertise if its host
 * has no other address. Otherwise returns `undefined`.
 */
function loopbackFallback({ bind }: Options, ports: Ports): Address | undefined {
  if (ports.ownHosts === undefined || !["0.0.0.0", "::"].includes(bind.host)) return undefined;
  const address = ports.advertisable((bind.host === "::" ? "[::]:0" : "0.0.0.0:0") as Address);
  return isLoopbackAddress(address) ? address : undefined;
}

/**
 * Waits until the host has an address other than loopback. A cluster on a single offline machine
 * does not wait, because its list is empty or names only this host.
 */
async function awaitNetwork(
  options: Options,
  ports: Ports,
  troubles: AddressTroubles,
  evidence: ListedInstances,
  loopback: Address,
): Promise<void> {
  const waitMs = Math.min(options.aloneAfterMs, MAX_ADDRESS_WAIT_MS);
  const endsAt = later(ports.clock.now(), waitMs);
  const isOwn = (address: Address): boolean =>
    isLoopbackAddress(address) || ports.ownHosts?.()?.includes(addressHost(address)) === true;
  const message = `this host has only a loopback address, which other hosts cannot reach. start() waits up to ${waitMs} ms for the network. To run on this host alone, set \`bind\` to 127.0.0.1`;
  const error = new HearsayError("ERR_ADDRESS_UNAVAILABLE", message);
  while (ports.clock.now() < endsAt && loopbackFallback(options, ports) !== undefined) {
    const listed = await evidence.lookUp(loopback);
    // A host can resolve its own name to loopback, so a single loopback entry among other entries
    // does not prove that the cluster is local.
    if (listed.isWhole && listed.addresses.every(isOwn)) return;
    troubles.reportThrottled("no address", () => error);
    troubles.warnIfUnheard(() => error, error.code);
    await evidence.pause();
  }
}

class AddressSearch {
  readonly #options: Options;
  readonly #ports: Ports;
  readonly #troubles: AddressTroubles;
  readonly #networks: HostNetworks;
  readonly #evidence: ListedInstances;

  constructor(
    options: Options,
    ports: Ports,
    troubles: AddressTroubles,
    networks: HostNetworks,
    evidence: ListedInstances,
  ) {
    this.#options = options;
    this.#ports = ports;
    this.#troubles = troubles;
    this.#networks = networks;
    this.#evidence = evidence;
  }

  async run(): Promise<OwnAddress> {
    const { addresses } = this.#networks;
    const listed = await this.#awaitList();
    const own = this.#ownAmong(listed);
    const routed = await this.#mostRouted(own.length > 0 ? own : addresses, listed);
    const advertise = routed ?? own[0] ?? addresses[0];
    const evidence = own.length > 0 ? "listed" : routed === undefined ? "none" : "route";
    const details = { host: addressHost(advertise), evidence, hosts: addresses.map(addressHost) };
    this.#options.logger.info(
      details,
      "chose the address to advertise; set `advertise` to override it",
    );
    const checkList = (fresh: readonly Address[]): void => this.#checkList(advertise, fresh);
    const composition = this.#fittingComposition(advertise);
    return { advertise, composition, ...(own.length === 0 && { checkList }) };
  }

  /**
   * Looks up the instances, and may wait for a non-empty list. It waits only for a provider that
   * lists every instance without registration, because only such a provider is certain to list this
   * node eventually.
   */
  async #awaitList(): Promise<readonly Address[]> {
    const { discovery, aloneAfterMs } = this.#options;
    const { clock } = this.#ports;
    const { addresses, isAmbiguous } = this.#networks;
    const mayWait = isAmbiguous && discovery?.listsAll === true && discovery.isRegistry !== true;
    const waitMs = mayWait ? Math.min(aloneAfterMs, MAX_ADDRESS_WAIT_MS) : 0;
    const startedAt = clock.now();
    for (;;) {
      const { addresses: listed } = await this.#evidence.lookUp(addresses[0]);
      const waitedMs = clock.now() - startedAt;
      if (listed.length > 0 || waitedMs >= waitMs) return listed;
      if (waitedMs >= ANSWER_MS) {
        const message = `start() waits up to ${waitMs} ms for discovery by ${discovery?.name} to list an instance, because this host has several addresses (${addresses.map(addressHost).join(", ")}). It then advertises the first. Check that discovery lists instances that are not ready yet, or set \`advertise\``;
        this.#report("waits", new HearsayError("ERR_DISCOVERY", message));
      }
      await this.#evidence.pause();
    }
  }

  #ownAmong(listed: readonly Address[]): Address[] {
    const hosts = new Set(listed.map(addressHost));
    return this.#networks.addresses.filter((address) => hosts.has(addressHost(address)));
  }

  /**
   * Returns the candidate that is the source address of the routes to most listed addresses. A
   * dual-stack instance is listed twice, so only candidates of the more likely address family
   * count.
   */
  async #mostRouted(
    candidates: readonly Address[],
    listed: readonly Address[],
  ): Promise<Address | undefined> {
    const peers = listed.slice(0, MAX_ROUTED);
    const sources = await Promise.all(peers.map((peer) => this.#networks.sourceFor(peer)));
    const routes = (address: Address): number => sources.filter((one) => one === address).length;
    const used = candidates.filter((address) => routes(address) > 0);
    return used
      .filter((address) => address.startsWith("[") === used[0]?.startsWith("["))
      .toSorted((a, b) => routes(b) - routes(a))[0];
  }

  /**
   * Reduces the packet size to fit the chosen interface, because the default size was fitted to the
   * guessed interface. A size above the default is kept, because the program chose it.
   */
  #fittingComposition(address: Address): Options["composition"] {
    const { composition, advertise } = this.#options;
    if (address === advertise) return composition;
    const { packetBytes } = resolveCompositionConfig(composition);
    const fitting = this.#networks.maxPacketBytes(address) ?? packetBytes;
    const isKept = fitting >= packetBytes || packetBytes > resolveCompositionConfig().packetBytes;
    return isKept ? composition : { ...composition, packetBytes: fitting };
  }

  #checkList(advertised: Address, listed: readonly Address[]): void {
    const own = this.#ownAmong(listed);
    if (own[0] === undefined || own.includes(advertised)) return;
    const [received, expected] = [addressHost(advertised), addressHost(own[0])];
    const message = `this node advertises ${received}, but discovery by ${this.#options.discovery?.name} now lists this host as ${expected}, so other instances may not reach the node. Restart the node, or set \`advertise\``;
    this.#report("address", new HearsayError("ERR_DISCOVERY", message, { expected, received }));
  }

  #report(key: string, error: HearsayError): void {
    this.#troubles.reportThrottled(`discovery ${key}`, () => error);
  }
}
