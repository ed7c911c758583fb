/**
 * Turns the seeds of a gossip node into contacts of its overlay, and keeps the contacts current.
 * @module
 */
import {
  CONVERGENCE_MS,
  HearsayError,
  Latch,
  later,
  MINUTE_MS,
  RESPONSE_MS,
  ROUND_TRIP_MS,
  within,
} from "../../../core/kernel/index.ts";
import type { Address } from "../../../core/kernel/index.ts";
import type { MapRelayCommand } from "../../map-relay/index.ts";
import type { Contact, Inquired, PeerEntry } from "../../overlay/index.ts";
import {
  describeFailure,
  noSeedAnswered,
  QUIET_START_MS,
  resolveAll,
  seedDelayMs,
} from "../../bootstrap/api/seeds.ts";
import type { JoinResult } from "../../bootstrap/api/seeds.ts";
import { noop } from "../../../runtime/noop.ts";
import { commandBroadcast, pause } from "./running-gossip.ts";
import type { RunningGossip } from "./running-gossip.ts";
import { SeedList } from "./seed-list.ts";

/** Seeds that a gossip node uses at a time. It chooses at random from a longer list. */
const MAX_GOSSIP_SEEDS = 8;
const POLL_MS = 20;
/** A silent seed does not delay the next attempt any longer. Its late answer still counts. */
const ATTEMPT_MS = 2 * RESPONSE_MS;
/** The time from a seed's answer to the first peer, including the fallback to TCP. */
const JOIN_MS = 2 * CONVERGENCE_MS;
/** Readiness waits this long for the first attempt, so that a new seed does not outrun a seed of 0.5. */
const FIRST_ANSWERS_MS = 2 * ROUND_TRIP_MS;
const OLD_NODE = "runs hearsay 0.5";

type Failures = JoinResult["failed"];

export function oldVersion(addresses: readonly string[], isHalted: boolean): HearsayError {
  const peer = addresses.length > 0 ? `the gossip node at ${addresses[0]}` : "a gossip node";
  const halt = isHalted ? ", and this node will not be ready until it restarts" : "";
  const message = `${peer} ${OLD_NODE}, so it was refused${halt}. Upgrade every node to 0.6 first, and then to this version; see docs/upgrading.md`;
  return new HearsayError("ERR_OLD_VERSION", message, { received: addresses });
}

export class GossipSeeds {
  readonly list: SeedList;
  /** Whether the node is closing after it has joined. Its seeds may then be closing too. */
  isLeaving = false;
  /** Whether the seeds have yet to show their versions. */
  awaitsFirstAnswers = true;
  readonly #node: RunningGossip;
  readonly #onChange: () => void;
  /** By the seed's address, which may differ from the address that the seed advertises. */
  readonly #answers = new Map<Address, Contact>();
  /** The seeds that have neither answered nor refused, and may be alive behind a partition. */
  readonly #silent = new Set<Address>();
  /** The latest addresses that have answered `join`. They count as seeds. */
  #joined: readonly Address[] = [];
  #openJoins = 0;
  #hasFoundNobody = false;
  #replaced = new Latch();
  #isAwaitingJoin = false;

  constructor(node: RunningGossip, onChange: () => void) {
    this.#node = node;
    this.list = new SeedList(node);
    this.#onChange = onChange;
  }

  /** Whether the seeds name no other node, so that this node waits to be joined. */
  get isFirst(): boolean {
    return this.#hasFoundNobody && this.#openJoins === 0 && !this.isHalted;
  }

  /** Whether the node must not finish its start, because it has met a node of 0.5. */
  get isHalted(): boolean {
    return this.#node.refusal.isHalted;
  }

  get silentCount(): number {
    return this.#silent.size;
  }

  get #hasOldNode(): boolean {
    return this.isHalted || this.#node.refusal.hasOldNode(this.#node.ports.clock.now());
  }

  /** Rejects when the node stops. */
  async run(): Promise<never> {
    const node = this.#node;
    const { options, troubles, ports, view, signal } = node;
    const startedAt = ports.clock.now();
    if (options.discovery !== undefined) this.#noteSilentSeeds();
    const cancelWait = ports.clock.wake(later(startedAt, FIRST_ANSWERS_MS), () => {
      this.awaitsFirstAnswers = false;
      this.#onChange();
    });
    for (let tries = 1; ; tries++) {
      const failed = await within(this.#contactAll(), { signal }).finally(cancelWait);
      this.awaitsFirstAnswers = false;
      const hasContact = this.#contacts().length > 0;
      this.#hasFoundNobody = !hasContact && failed.every((one) => this.#isAbsent(one));
      this.#noteSilentSeeds();
      this.#onChange();
      const waitMs = seedDelayMs(options.seedRetryMs, tries, ports.rng);
      if (!hasContact && !this.#hasFoundNobody && !this.isLeaving && !this.isHalted) {
        const describe = (): HearsayError => noSeedAnswered(failed, waitMs);
        // A new reason is reported at once, such as that of a seed which has started meanwhile.
        const reasons = [...new Set(failed.map(({ reason }) => reason))].sort().join();
        troubles.reportThrottled(`seeds ${reasons}`, describe);
        const isLost = view.size === 0 && ports.clock.now() - startedAt >= QUIET_START_MS;
        if (isLost) troubles.warnIfUnheard(describe, `seeds ${reasons}`);
      }
      if ((await this.#rest(waitMs)) || !hasContact) continue;
      const restMs = this.#answers.size >= MAX_GOSSIP_SEEDS ? this.list.restMs() : MINUTE_MS;
      for (let ms = 0; ms < restMs && view.size > 0; ms += RESPONSE_MS) {
        tries = 0;
        if (await this.#rest(RESPONSE_MS)) break;
      }
    }
  }

  /** See `GossipNode.join`. */
  async join(targets: readonly string[]): Promise<JoinResult> {
    const node = this.#node;
    this.#countJoin(1);
    try {
      const result = await within(this.#contactTargets(targets), { signal: node.signal });
      const hasAnswer = result.contacted.length > 0;
      const waitMs = hasAnswer ? JOIN_MS : 0;
      for (let ms = 0; ms < waitMs && !this.isHalted; ms += POLL_MS) {
        if (node.view.size > 0) return result;
        await pause(node, POLL_MS);
      }
      const old = result.failed.flatMap((one) => (one.reason === OLD_NODE ? one.address : []));
      if (this.isHalted || (!hasAnswer && old.length > 0)) throw oldVersion(old, this.isHalted);
      const reasons = result.failed.slice(0, MAX_GOSSIP_SEEDS).map(describeFailure).join("; ");
      const message = hasAnswer
        ? `${result.contacted[0]} answered, but this node has no peer after ${JOIN_MS / 1000} s. Check the firewall, and the address that the other node advertises`
        : `no node answered (${reasons || "no address given"}). Check the addresses, the firewall, the label and the secret`;
      throw new HearsayError("ERR_JOIN", message, { received: targets });
    } finally {
      this.#countJoin(-1);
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

  /** Called when the node has refused a node of 0.5. A halted node stops dialing its contacts. */
  onOldNode(): void {
    const { driver, overlay } = this.#node;
    this.#noteSilentSeeds();
    if (!this.isHalted) return;
    this.#answers.clear();
    const join = { type: "join", contacts: [] };
    driver.command(overlay.name, join);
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

  #countJoin(change: number): void {
    if (this.#node.signal.aborted) return;
    this.#openJoins += change;
    this.#noteSilentSeeds();
    this.#onChange();
  }

  async #contactTargets(targets: readonly string[]): Promise<JoinResult> {
    const { addresses, unresolved: failed } = await resolveAll(targets, this.#node.ports.resolver);
    const contacted: Address[] = [];
    const contact = async (address: Address): Promise<void> => {
      const failures = await this.#contact(address, () => {
        contacted.push(address);
        const joined = [...new Set([address, ...this.#joined])];
        for (const oldest of joined.splice(MAX_GOSSIP_SEEDS)) this.#answers.delete(oldest);
        this.#joined = joined;
      });
      if (!contacted.includes(address))
        failed.push(failures[0] ?? { address, reason: "is this node" });
    };
    while (addresses.length > 0 && contacted.length === 0)
      await Promise.all(addresses.splice(0, MAX_GOSSIP_SEEDS).map(contact));
    return { contacted, failed };
  }

  /** A provider also lists instances that have exited or not started, whereas a seed must answer. */
  #isAbsent({ reason }: Failures[number]): boolean {
    return reason === "refused" && this.#node.options.discovery !== undefined;
  }

  async #contactAll(): Promise<Failures> {
    const { machine, view } = this.#node;
    const { addresses: listed, unresolved } = await this.list.lookUp();
    if (listed === undefined && (view.size > 0 || this.#joined.length === 0)) return unresolved;
    const addresses = [...new Set([...(listed ?? []), ...this.#joined])];
    // A node with peers does not ask a known seed again, so that a large cluster spares its seeds.
    for (const known of this.#answers.keys()) {
      if (view.size === 0 || !addresses.includes(known)) this.#answers.delete(known);
    }
    for (const seed of this.#silent) if (!addresses.includes(seed)) this.#silent.delete(seed);
    const unknown = addresses.filter((one) => one !== machine.address && !this.#answers.has(one));
    for (;;) {
      const failed = await this.#contactSome(unknown);
      // The node is the first only if every listed instance is absent.
      const mayBeFirst = this.#answers.size === 0 && failed.every((one) => this.#isAbsent(one));
      if (!mayBeFirst || unknown.length === 0) return [...unresolved, ...failed];
    }
  }

  /** Removes the addresses that it tries from `unknown`. */
  async #contactSome(unknown: Address[]): Promise<Failures> {
    const { ports } = this.#node;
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
    return failures.flat();
  }

  async #contact(address: Address, onAnswer: () => void = noop): Promise<Failures> {
    const { inquire, overlay, driver, machine, options, ports, view, maps } = this.#node;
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
    if (this.isHalted) return [{ address, reason: "answered after this node had met 0.5" }];
    onAnswer();
    this.#hasFoundNobody = false;
    // Without a name, the overlay probes the seed with a datagram, and can spread a mass start over other nodes.
    // Only that probe makes a node with peers connect to the seed, which merges two clusters.
    const needsName = options.composition?.streamsOnly === true && view.size === 0;
    this.#answers.set(address, {
      address: reply.address,
      expects: name,
      ...(needsName && { name }),
    });
    commandBroadcast(this.#node, { type: "seedAnswered", time: reply.time, askedAt });
    const expected: MapRelayCommand = { type: "expect", stores: reply.maps };
    if (maps !== undefined) driver.command(maps.name, expected);
    const join = { type: "join", contacts: this.#contacts() };
    driver.command(overlay.name, join);
    this.#onChange();
    if (!this.#isAwaitingJoin) this.#awaitJoin(address, reply).catch(noop);
    return [];
  }

  /** A node with a member list ends an inquiry without an answer. */
  async #explain(failure: Extract<Inquired["result"], string>, seed: Address): Promise<string> {
    if (failure === "oldNode") return OLD_NODE;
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
      if (view.size > 0 || this.isHalted) return;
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
    const { options, reliable } = this.#node;
    // A node without the option `seeds` must not close as the only node while it looks for others.
    const hasResult =
      this.#hasFoundNobody || this.#answers.size > 0 || reliable.handOver.hasHadPeer;
    const isLooking = this.#openJoins > 0 || (options.discovery !== undefined && !hasResult);
    // A refused node has not exited, so `close()` must report what no peer has confirmed.
    const hasSilentSeed = isLooking || this.#silent.size > 0 || this.#hasOldNode;
    commandBroadcast(this.#node, { type: "seedsTried", hasSilentSeed });
  }

  #contacts(): Contact[] {
    return [...this.#answers.values()];
  }
}
