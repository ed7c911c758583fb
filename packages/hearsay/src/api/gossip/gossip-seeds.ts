/**
 * Turns the seeds of a gossip node into contacts of its overlay, and keeps the contacts current.
 * @module
 */
import {
  describeThrown,
  later,
  MINUTE_MS,
  optionError,
  RESPONSE_MS,
  within,
} from "../../core/kernel/index.ts";
import type { Address, HearsayError } from "../../core/kernel/index.ts";
import type { Contact } from "../../protocols/topics/overlay/index.ts";
import { noSeedAnswered, QUIET_START_MS, resolveAll, seedDelayMs } from "../discovery/seeds.ts";
import type { JoinResult } from "../discovery/seeds.ts";
import { timedResolver } from "../discovery/timed-resolver.ts";
import type { Resolver } from "../host/clock.ts";
import { checkSeeds } from "../options/resolve-options.ts";
import { pause } from "./running-gossip.ts";
import type { RunningGossip } from "./running-gossip.ts";

/** Seeds that a gossip node uses at a time. It chooses at random from a longer list. */
const MAX_GOSSIP_SEEDS = 8;
const LIST_TIMEOUT_MS = 10 * RESPONSE_MS;
/** A silent seed does not delay the next attempt any longer. Its late answer still counts. */
const ATTEMPT_MS = 2 * RESPONSE_MS;

type Failures = JoinResult["failed"];

export class GossipSeeds {
  /** Whether the seeds name no other node, so that this node waits to be joined. */
  isFirst = false;
  readonly #node: RunningGossip;
  readonly #resolver: Resolver;
  readonly #onChange: () => void;
  /** By the seed's address, which may differ from the address that the seed advertises. */
  readonly #answers = new Map<Address, Contact>();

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
      const hasContact = this.#contacts().length > 0;
      this.isFirst = !hasContact && failed.length === 0;
      this.#onChange();
      const waitMs = seedDelayMs(options.seedRetryMs, tries, ports.rng);
      if (!hasContact && !this.isFirst) {
        const describe = (): HearsayError => noSeedAnswered(failed, waitMs);
        troubles.reportThrottled("seeds", describe);
        const isLost = view.size === 0 && ports.clock.now() - startedAt >= QUIET_START_MS;
        if (isLost) troubles.warnIfUnheard(describe, "seeds");
      }
      await pause(node, waitMs);
      if (!hasContact) continue;
      for (let ms = 0; ms < MINUTE_MS && view.size > 0; ms += RESPONSE_MS) {
        tries = 0;
        await pause(node, RESPONSE_MS);
      }
    }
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
    const unknown = addresses.filter((one) => one !== machine.address && !this.#answers.has(one));
    const chosen: Address[] = [];
    while (unknown.length > 0 && this.#answers.size + chosen.length < MAX_GOSSIP_SEEDS) {
      chosen.push(...unknown.splice(ports.rng.below(unknown.length), 1));
    }
    const { clock } = ports;
    const at = later(clock.now(), ATTEMPT_MS);
    const failures = await Promise.all(
      chosen.map((address) => {
        const onTimeout = (): Failures => [{ address, reason: "no answer yet" }];
        return within(this.#contact(address), { deadline: { clock, at, onTimeout } });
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
    const deadline = { clock, at: later(clock.now(), LIST_TIMEOUT_MS), onTimeout: () => undefined };
    const listed = await within<unknown>(Promise.resolve(seeds()), { signal, deadline });
    if (Array.isArray(listed)) return checkSeeds(listed);
    throw optionError("seeds", `an array of host[:port] within ${LIST_TIMEOUT_MS} ms`, listed);
  }

  async #contact(address: Address): Promise<Failures> {
    const { inquire, overlay, driver, machine, options } = this.#node;
    const reply = await inquire(address);
    if (typeof reply === "string") return [{ address, reason: reply }];
    // Not remembered, because a load balancer may lead to another node next time.
    if (reply.address === machine.address) return [];
    if (reply.name === machine.name) return [{ address, reason: "has the same name as this node" }];
    if (reply.overlay !== overlay.name) return [{ address, reason: "uses another protocol" }];
    // Without a name, the overlay probes the seed with a datagram, and can spread a mass start over other nodes.
    const needsName = options.composition?.streamsOnly === true;
    this.#answers.set(address, { address: reply.address, ...(needsName && { name: reply.name }) });
    const join = { type: "join", contacts: this.#contacts() };
    driver.command(overlay.name, join);
    this.#onChange();
    return [];
  }

  #contacts(): Contact[] {
    return [...this.#answers.values()];
  }
}
