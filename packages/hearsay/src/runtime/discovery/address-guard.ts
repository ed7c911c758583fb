/**
 * Checks the address of a running node. The guard prevents a node that advertises a loopback
 * address from communicating with other hosts, and detects when the host loses the node's address.
 * @see docs/internals/discovery.md
 * @module
 */
import { addressHost, HearsayError, later, SECOND_MS } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import type { Troubles } from "../events/troubles.ts";
import type { Ports } from "../host/clock.ts";
import { DEAF_LISTENER, INERT_STREAM } from "../host/transport.ts";
import type { Transport } from "../host/transport.ts";
import { noop } from "../noop.ts";

/** @internal */
type GuardDependencies = Pick<Ports, "clock" | "ownHosts">;
export type AddressTroubles = Pick<Troubles, "reportThrottled" | "warnIfUnheard">;

/** A node must notice its loss before members take a new owner of its address for its successor. */
const CHECK_MS = 2 * SECOND_MS;
/** A DHCP renewal can remove an address for a moment, which is not worth a report. */
const CHECKS_BEFORE_REPORT = 4;

export function isLoopbackAddress(address: Address): boolean {
  return address.startsWith("127.") || address.startsWith("[::1]:");
}

export class AddressGuard {
  /** Set while the node needs a restart to become reachable. */
  error: HearsayError | undefined;
  /** Called when the host loses the node's address, and when it has that address again. */
  onChange: (isLost: boolean) => void = noop;
  readonly #ports: GuardDependencies;
  readonly #troubles: AddressTroubles;
  #isActive = false;
  /** Set if the node advertises a loopback address although the option `advertise` is not set. */
  #loopback: { readonly address: Address; readonly isFallback: boolean } | undefined;
  #hosts: readonly string[] | undefined;
  #hostsReadAt = -Infinity;
  #cancel: () => void = noop;

  /** @internal */
  constructor(ports: GuardDependencies, troubles: AddressTroubles) {
    this.#ports = ports;
    this.#troubles = troubles;
  }

  /**
   * Wraps a transport with the checks. Use this only for the platform's transport, because a
   * program's own transport may use addresses that do not belong to the host.
   */
  protect(transport: Transport): Transport {
    if (this.#ports.ownHosts === undefined) return transport;
    this.#isActive = true;
    return {
      bind: (listener) =>
        transport.bind({
          datagram: (from, bytes) => listener.datagram(from, bytes),
          trouble: (error) => listener.trouble(error),
          accept: (stream, from) => {
            if (this.#allows(from)) return listener.accept(stream, from);
            stream.abort();
            return DEAF_LISTENER;
          },
        }),
      send: (to, bytes) => {
        if (this.#allows(to)) transport.send(to, bytes);
      },
      open: (to, listener) => {
        if (this.#allows(to)) return transport.open(to, listener);
        // The reason must not be "refused", which discovery takes as evidence that no instance runs
        // at that address.
        return { ...INERT_STREAM, abort: this.#defer(() => listener.failed("reset")) };
      },
      close: () => {
        this.#isActive = false;
        this.#cancel();
        return transport.close();
      },
    };
  }

  /**
   * @param isExplicit whether `advertise` is set. With a tunnel, even a loopback address can be
   * correct.
   */
  start(address: Address, bound: Address, isExplicit: boolean): void {
    if (!this.#isActive) return;
    if (isLoopbackAddress(address) && !isExplicit) {
      this.#loopback = { address, isFallback: address !== bound };
    }
    // Watch only addresses that the host has at the start. Behind NAT, it never has the advertised
    // address.
    const watched = [address, bound].filter((one) => !isLoopbackAddress(one) && this.#has(one));
    if (watched.length > 0) this.#watch(watched, 0);
  }

  /** @param misses the number of consecutive checks that have missed an address */
  #watch(watched: readonly Address[], misses: number): void {
    const { clock } = this.#ports;
    this.#cancel = clock.wake(later(clock.now(), CHECK_MS), () => {
      const missing = watched.find((one) => this.#has(one) === false);
      const isLost = missing !== undefined;
      this.#watch(watched, isLost ? misses + 1 : 0);
      if (isLost !== misses > 0) this.onChange(isLost);
      if (!isLost) this.error = undefined;
      else if (misses + 1 >= CHECKS_BEFORE_REPORT)
        this.#report("address lost", (this.error ??= addressLost(missing)));
    });
  }

  #allows(peer: Address): boolean {
    const loopback = this.#loopback;
    if (loopback === undefined || isLoopbackAddress(peer)) return true;
    // A connection to a wildcard address goes to this host.
    if (/^(?:0\.0\.0\.0|\[::\]):/u.test(peer) || this.#has(peer) !== false) return true;
    const error = this.error ?? loopbackOnly(loopback.address, peer, loopback.isFallback);
    if (loopback.isFallback) this.error = error;
    this.#defer(() => this.#report("loopback", error));
    return false;
  }

  /**
   * Whether the host has this address, or `undefined` if the system does not list its addresses.
   */
  #has(address: Address): boolean | undefined {
    const now = this.#ports.clock.now();
    if (now - this.#hostsReadAt >= SECOND_MS) {
      this.#hosts = this.#ports.ownHosts?.();
      this.#hostsReadAt = now;
    }
    return this.#hosts?.includes(addressHost(address));
  }

  /**
   * Runs a task asynchronously, because a transport method must not call its listener before it
   * returns. Returns a function that cancels the task.
   */
  #defer(task: () => void): () => void {
    const { clock } = this.#ports;
    return clock.wake(clock.now(), () => this.#isActive && task());
  }

  #report(key: string, error: HearsayError): void {
    this.#troubles.reportThrottled(key, () => error);
    this.#troubles.warnIfUnheard(() => error, error.code);
  }
}

function addressLost(address: Address): HearsayError {
  const message = `this host no longer has the address ${addressHost(address)}, so other members cannot reach this node. Restore the address, or restart the node`;
  return new HearsayError("ERR_ADDRESS_UNAVAILABLE", message, { received: address });
}

function loopbackOnly(address: Address, peer: Address, isFallback: boolean): HearsayError {
  const remedy = isFallback
    ? "This host had no other address when the node started. Restart the node once the network is up"
    : "Set `bind` to an address that other hosts can reach, or set `advertise`";
  const message = `this node advertises the loopback address ${address}, so it does not communicate with the host ${addressHost(peer)}. ${remedy}`;
  return new HearsayError("ERR_ADDRESS_UNAVAILABLE", message, { received: address });
}
