/**
 * Turns the seeds of a gossip node into contacts of its overlay, and keeps the contacts current.
 * @module
 */
import {
  CONVERGENCE_MS,
  describeThrown,
  HearsayError,
  Latch,
  later,
  MINUTE_MS,
  optionError,
  RESPONSE_MS,
  ROUND_TRIP_MS,
  within,
} from "../../../core/kernel/index.ts";
import type { Address } from "../../../core/kernel/index.ts";
import type { Contact, Inquired, PeerEntry } from "../../overlay/index.ts";
import {
  noSeedAnswered,
  QUIET_START_MS,
  resolveAll,
  seedDelayMs,
} from "../../bootstrap/api/seeds.ts";
import type { JoinResult } from "../../bootstrap/api/seeds.ts";
import { timedResolver } from "../../../runtime/discovery/timed-resolver.ts";
import type { Resolver } from "../../../runtime/host/clock.ts";
import { noop } from "../../../runtime/noop.ts";
import { checkSeeds } from "../../../runtime/options/network-options.ts";
import { commandBroadcast, pause } from "./running-gossip.ts";
import type { RunningGossip } from "./running-gossip.ts";

/** Seeds that a gossip node uses at a time. It chooses at random from a longer list. */
const MAX_GOSSIP_SEEDS = 8;
const LIST_TIMEOUT_MS = 10 * RESPONSE_MS;
/** A silent seed does not delay the next attempt any longer. Its late answer still counts. */
const ATTEMPT_MS = 2 * RESPONSE_MS;
/** The time from a seed's answer to the first peer, including the fallback to TCP. */
const JOIN_MS = 2 * CONVERGENCE_MS;

type Failures = JoinResult["failed"];

export class GossipSeeds {
  /** Whether the seeds name no other node, so that this node waits to be joined. */
  isFirst = false;
  /** Whether the node is closing after it has joined. Its seeds may then be closing too. */
  isLeaving = false;
  readonly #node: RunningGossip;
  readonly #resolver: Resolver;
  readonly #onChange: () => void;
  /** By the seed's address, which may differ from the address that the seed advertises. */
  readonly #answers = new Map<Address, Contact>();
  /** The seeds that have neither answered nor refused, and may be alive behind a partition. */
  readonly #silent = new Set<Address>();
  #replaced = new Latch();
  #isAwaitingJoin = false;

  constructor(node: RunningGossip, onChange: () => void) {
    this.#node = node;
    this.#resolver = timedResolver(node.ports, node.signal);
    this.#onChange = onChange;
  }

  /** Rejects when the node stops. */
  async run(): Promise<never> {
    const node = this.#node;
    const { options, troubles, ports, view, signal } = node;
    const startedAt = ports.clock.now();
    for (let tries = 1; ; tries++) {
      const failed = await within(this.#contactAll(), { signal });
      this.#noteSilentSeeds();
      const hasContact = this.#contacts().length > 0;
      this.isFirst = !hasContact && failed.length === 0;
      this.#onChange();
      const waitMs = seedDelayMs(options.seedRetryMs, tries, ports.rng);
      if (!hasContact && !this.isFirst && !this.isLeaving) {
        const describe = (): HearsayError => noSeedAnswered(failed, waitMs);
        // A new reason is reported at once, such as that of a seed which has started meanwhile.
        const reasons = [...new Set(failed.map(({ reason }) => reason))].sort().join();
        troubles.reportThrottled(`seeds ${reasons}`, describe);
        const isLost = view.size === 0 && ports.clock.now() - startedAt >= QUIET_START_MS;
        if (isLost) troubles.warnIfUnheard(describe, `seeds ${reasons}`);
      }
      if ((await this.#rest(waitMs)) || !hasContact) continue;
      for (let ms = 0; ms < MINUTE_MS && view.size > 0; ms += RESPONSE_MS) {
        tries = 0;
        if (await this.#rest(RESPONSE_MS)) break;
      }
    }
  }

  /**
   * Called when a new process has a contact's address. It is trusted only if the seeds still
   * resolve to that address.
   */
  onReplaced(address: Address): void {
    for (const [seed, contact] of this.#answers) {
      if (contact.address === address) this.#answers.delete(seed);
    }
    this.#replaced.resolve();
  }

  /** Returns whether the pause has ended early, because a contact was replaced. */
  async #rest(ms: number): Promise<boolean> {
    const { clock } = this.#node.ports;
    const deadline = { clock, at: later(clock.now(), ms), onTimeout: noop };
    await this.#replaced.wait({ signal: this.#node.signal, deadline });
    if (!this.#replaced.isSettled) return false;
    this.#replaced = new Latch();
    await pause(this.#node, ROUND_TRIP_MS);
    return true;
  }

  async #contactAll(): Promise<Failures> {
    const { ports, machine, view } = this.#node;
    let seeds: readonly string[];
    try {
      seeds = await this.#list();
    } catch (error) {
      return [{ address: "seeds()", reason: describeThrown(error).message }];
    }
    const { addresses, unresolved } = await resolveAll(seeds, this.#resolver);
    // A node with peers does not ask a known seed again, so that a large cluster spares its seeds.
    for (const known of this.#answers.keys()) {
      if (view.size === 0 || !addresses.includes(known)) this.#answers.delete(known);
    }
    for (const seed of this.#silent) if (!addresses.includes(seed)) this.#silent.delete(seed);
    const unknown = addresses.filter((one) => one !== machine.address && !this.#answers.has(one));
    const chosen: Address[] = [];
    while (unknown.length > 0 && this.#answers.size + chosen.length < MAX_GOSSIP_SEEDS) {
      chosen.push(...unknown.splice(ports.rng.below(unknown.length), 1));
    }
    for (const address of chosen) this.#silent.add(address);
    const { clock } = ports;
    const at = later(clock.now(), ATTEMPT_MS);
    const failures = await Promise.all(
      chosen.map((address) => {
        const onTimeout = (): Failures => [{ address, reason: "no answer yet" }];
        const contacted = this.#contact(address).finally(() => this.#noteSilentSeeds());
        return within(contacted, { deadline: { clock, at, onTimeout } });
      }),
    );
    return [...unresolved, ...failures.flat()];
  }

  async #list(): Promise<readonly string[]> {
    const {
      options: { seeds },
      ports: { clock },
      signal,
    } = this.#node;
    if (typeof seeds !== "function") return seeds;
    const onTimeout = (): never => {
      throw new HearsayError("ERR_TIMEOUT", `no result within ${LIST_TIMEOUT_MS} ms`);
    };
    const deadline = { clock, at: later(clock.now(), LIST_TIMEOUT_MS), onTimeout };
    const listed = await within<unknown>(Promise.resolve(seeds()), { signal, deadline });
    if (Array.isArray(listed)) return checkSeeds(listed);
    throw optionError("seeds", "an array of host[:port]", listed);
  }

  async #contact(address: Address): Promise<Failures> {
    const { inquire, overlay, driver, machine, options, ports } = this.#node;
    const askedAt = ports.clock.now();
    const reply = await inquire(address);
    if (reply !== "timedOut") this.#silent.delete(address);
    if (typeof reply === "string")
      return [{ address, reason: await this.#explain(reply, address) }];
    const { name } = reply;
    if (reply.address === machine.address) {
      // Not remembered, because a load balancer may lead to another node next time.
      if (name === machine.name) return [];
      return [
        {
          address,
          reason: `advertises ${reply.address}, as this node does; set advertise on both nodes`,
        },
      ];
    }
    if (name === machine.name) return [{ address, reason: "has the same name as this node" }];
    if (reply.overlay !== overlay.name) return [{ address, reason: "uses another protocol" }];
    // Without a name, the overlay probes the seed with a datagram, and can spread a mass start over other nodes.
    const needsName = options.composition?.streamsOnly === true;
    this.#answers.set(address, {
      address: reply.address,
      expects: name,
      ...(needsName && { name }),
    });
    commandBroadcast(this.#node, { type: "seedAnswered", time: reply.time, askedAt });
    const join = { type: "join", contacts: this.#contacts() };
    driver.command(overlay.name, join);
    this.#onChange();
    if (!this.#isAwaitingJoin) this.#awaitJoin(address, reply).catch(noop);
    return [];
  }

  /** A node with a member list ends an inquiry without an answer. */
  async #explain(failure: Extract<Inquired["result"], string>, seed: Address): Promise<string> {
    if (failure !== "reset" && failure !== "malformed") return failure;
    if ((await this.#node.inquire(seed, "memberNodes")) !== "memberNode") return failure;
    return "is a node of createNode, an agent or Serf, which a node of createGossip cannot join";
  }

  /** Reports a seed that has answered, but has not led to a peer. Rejects if the node stops. */
  async #awaitJoin(seed: Address, { name, address }: PeerEntry): Promise<void> {
    const node = this.#node;
    const {
      view,
      inquire,
      troubles,
      ports: { clock },
    } = node;
    this.#isAwaitingJoin = true;
    try {
      for (let ms = 0; ms < JOIN_MS && view.size === 0; ms += RESPONSE_MS)
        await pause(node, RESPONSE_MS);
      if (view.size > 0) return;
      const deadline = { clock, at: later(clock.now(), ATTEMPT_MS), onTimeout: () => "no answer" };
      const reply = await within<Inquired["result"] | string>(inquire(address), {
        deadline,
        signal: node.signal,
      });
      const failure =
        typeof reply === "string" ? reply : reply.name !== name && "another node answers there";
      // A seed that has gone away is reported by the next attempt.
      if (view.size > 0 || (failure !== false && address === seed)) return;
      const message =
        failure === false
          ? `the seed ${seed} answers, but has not accepted this node within ${JOIN_MS / 1000} s. Check that the firewall lets connections stay open, and the seed's composition.maxLinks`
          : `the seed ${seed} advertises the address ${address}, which this node cannot reach (${failure}). Set advertise on the seed to an address that all nodes reach`;
      const describe = (): HearsayError =>
        new HearsayError("ERR_JOIN", message, { received: seed });
      troubles.reportThrottled("join", describe);
      troubles.warnIfUnheard(describe, "join");
    } finally {
      this.#isAwaitingJoin = false;
    }
  }

  #noteSilentSeeds(): void {
    commandBroadcast(this.#node, { type: "seedsTried", hasSilentSeed: this.#silent.size > 0 });
  }

  #contacts(): Contact[] {
    return [...this.#answers.values()];
  }
}
