/**
 * Connects `PeerFinder` to the rest of a gossip node: it performs the machine's lookups, passes its
 * contacts to the overlay, and explains failed joins.
 * @module
 */
import {
  assertNever,
  CONVERGENCE_MS,
  HearsayError,
  Latch,
  later,
  RESPONSE_MS,
  within,
} from "../../../core/kernel/index.ts";
import type { Address } from "../../../core/kernel/index.ts";
import type { MapRelayCommand } from "../../map-relay/index.ts";
import type { Contact, PeerEntry } from "../../overlay/index.ts";
import { ATTEMPT_MS, MAX_GOSSIP_SEEDS, PHASE } from "../../peer-finder/index.ts";
import type { Inquired, FinderCommand, FinderEvent, SeedFailure } from "../../peer-finder/index.ts";
import { OpenCommands } from "../../../runtime/events/open-commands.ts";
import {
  describeFailure,
  noSeedAnswered,
  QUIET_START_MS,
  resolveAll,
} from "../../bootstrap/api/seeds.ts";
import type { JoinResult } from "../../bootstrap/api/seeds.ts";
import { noop } from "../../../runtime/noop.ts";
import { commandBroadcast, pause } from "./running-gossip.ts";
import type { RunningGossip } from "./running-gossip.ts";
import { SeedList } from "./seed-list.ts";

const POLL_MS = 20;
/**
 * The time allowed from a seed's answer until the node has its first peer, including the fallback
 * to TCP.
 */
const JOIN_MS = 2 * CONVERGENCE_MS;
const MEMBER_NODE =
  "is a node of createNode, an agent or Serf, which a node of createGossip cannot join";

type Failures = JoinResult["failed"];

export class GossipSeeds {
  readonly list: SeedList;
  readonly #node: RunningGossip;
  readonly #onReady: () => void;
  readonly #startedAt: number;
  readonly #joins = new OpenCommands();
  readonly #left = new Latch();
  #isAwaitingJoin = false;

  constructor(node: RunningGossip, onReady: () => void) {
    this.#node = node;
    this.list = new SeedList(node);
    this.#onReady = onReady;
    this.#startedAt = node.ports.clock.now();
  }

  command(command: FinderCommand): void {
    const { driver, finder, signal } = this.#node;
    if (!signal.aborted) driver.command(finder.name, command);
  }

  deliver({ event }: FinderEvent): void {
    const { driver, maps, overlay } = this.#node;
    switch (event.type) {
      case "lookUp":
        return void this.list
          .lookUp(event.from)
          .then((page) => this.command({ type: "listed", ...page }));
      case "answered": {
        const { seed, reply, askedAt } = event;
        const isReady = reply.phase === PHASE.ready;
        commandBroadcast(this.#node, { type: "seedAnswered", time: reply.time, askedAt, isReady });
        const expected: MapRelayCommand = { type: "expect", stores: reply.maps };
        if (maps !== undefined) driver.command(maps.name, expected);
        if (!this.#isAwaitingJoin) this.#awaitJoin(seed, reply).catch(noop);
        return;
      }
      case "contacts":
        return this.#setContacts(event.contacts);
      case "introduced":
      case "rollCall":
        return driver.command(overlay.name, event);
      case "changed":
        return this.command({ type: "review" });
      case "unanswered":
        return void this.#report(event.failed, event.retryMs);
      case "joinEnded":
        return this.#joins.resolve(event.id, event);
      case "ready":
        return this.#onReady();
      case "left":
        return this.#left.resolve();
      default:
        assertNever(event);
    }
  }

  #setContacts(contacts: readonly Contact[]): void {
    const { driver, overlay } = this.#node;
    const join = { type: "join", contacts };
    driver.command(overlay.name, join);
    this.command({ type: "review" });
  }

  /** Notifies other nodes that this node is closing. Rejects if the node stops. */
  leave(): Promise<void> {
    this.command({ type: "leave" });
    return this.#left.wait({ signal: this.#node.signal });
  }

  /** See `GossipNode.join`. */
  async join(targets: readonly string[]): Promise<JoinResult> {
    const node = this.#node;
    this.command({ type: "joining", change: 1 });
    try {
      const result = await within(this.#contactTargets(targets), { signal: node.signal });
      const hasAnswer = result.contacted.length > 0;
      const waitMs = hasAnswer ? JOIN_MS : 0;
      for (let ms = 0; ms < waitMs; ms += POLL_MS) {
        if (node.view.size > 0) return result;
        await pause(node, POLL_MS);
      }
      const reasons = result.failed.slice(0, MAX_GOSSIP_SEEDS).map(describeFailure).join("; ");
      const message = hasAnswer
        ? `${result.contacted[0]} answered, but this node has no peer after ${JOIN_MS / 1000} s. Check the firewall, and the address that the other node advertises`
        : `no node answered (${reasons || "no address given"}). Check the addresses, the firewall, the label and the secret`;
      throw new HearsayError("ERR_JOIN", message, { received: targets });
    } finally {
      this.command({ type: "joining", change: -1 });
    }
  }

  async #contactTargets(targets: readonly string[]): Promise<JoinResult> {
    const { addresses, unresolved } = await resolveAll(targets, this.#node.ports.resolver);
    const { contacted, failed } = await this.#joins.start<JoinResult>((id) =>
      this.command({ type: "join", id, addresses }),
    );
    return { contacted, failed: [...unresolved, ...(await this.#explain(failed))] };
  }

  async #report(failures: readonly SeedFailure[], retryMs: number): Promise<void> {
    const { troubles, view, ports, signal } = this.#node;
    const failed = await this.#explain(failures);
    if (signal.aborted) return;
    const describe = (): HearsayError => noSeedAnswered(failed, retryMs);
    // The key contains the reasons, so that a new reason is reported immediately, for example when
    // a seed has started in the meantime.
    const key = `seeds ${[...new Set(failed.map(({ reason }) => reason))].sort().join()}`;
    troubles.reportThrottled(key, describe);
    const isLost = view.size === 0 && ports.clock.now() - this.#startedAt >= QUIET_START_MS;
    if (isLost) troubles.warnIfUnheard(describe, key);
  }

  #explain(failed: readonly SeedFailure[]): Promise<Failures> {
    const { driver, inquire, ports } = this.#node;
    const explained = failed.map(async ({ address, reason }) => {
      const mismatch = reason === "undecryptable" ? ports.generatedSecret?.mismatch : undefined;
      if (mismatch !== undefined) return { address, reason, detail: mismatch };
      const code = reason === "timedOut" ? driver.dialErrorOf(address as Address) : undefined;
      if (code !== undefined) return { address, reason, detail: `unreachable (${code})` };
      // A node with a member list closes an inquiry without answering, so check whether the seed is
      // such a node.
      const isEnded = reason === "reset" || reason === "malformed";
      const isMember =
        isEnded && (await inquire(address as Address, "memberNodes")) === "memberNode";
      return { address, reason: isMember ? MEMBER_NODE : reason };
    });
    return Promise.all(explained);
  }

  /**
   * Reports `trouble` if a seed has answered but this node still has no peer after `JOIN_MS`.
   * Rejects if the node stops.
   */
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
      // If the seed itself has become unreachable, the next attempt reports that failure.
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
}
