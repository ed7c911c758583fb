/**
 * The commands of membership, such as join, leave and set tags.
 *
 *     leave, setTags    announced ──▶ spent (sent as often as it may be) · no other member is alive · timeout
 *
 * The gossip queue has one entry for this node, keyed by its name. A newer claim replaces it. When
 * it is sent, all commands that wait for this or an earlier claim finish.
 * @module
 */
import { assertNever, earlier, HearsayError, NO_CHANNELS, optionError } from "../kernel/index.ts";
import type { Address, ChannelSet, Instant, Rng } from "../kernel/index.ts";
import type { NewsSender } from "./claims/news-sender.ts";
import type { Transitions } from "./claims/transitions.ts";
import type { MembershipConfig } from "./config.ts";
import type { MembershipCommand } from "./events.ts";
import type { Healer } from "./exchange/healer.ts";
import type { Joins } from "./exchange/joins.ts";
import type { PushPull } from "./exchange/push-pull.ts";
import type { StateExchanges } from "./exchange/state-exchanges.ts";
import type { Forgotten } from "./members/forgotten.ts";
import type { GoneMembers } from "./members/gone-members.ts";
import { ownMeta } from "./members/local-member.ts";
import type { LocalMember } from "./members/local-member.ts";
import type { LostMembers } from "./members/lost-members.ts";
import type { Member } from "./members/member.ts";
import type { MemberTable } from "./members/member-table.ts";
import { PendingNews } from "./pending-news.ts";
import type { SavedPendingNews } from "./pending-news.ts";
import type { PathTrials } from "./probing/path-trials.ts";
import type { PingSender } from "./probing/ping-sender.ts";
import type { Pings } from "./probing/pings.ts";
import type { Prober } from "./probing/prober.ts";
import type { Responder } from "./probing/responder.ts";
import type { MembershipInit } from "./membership-init.ts";
import { FORMING } from "./tags.ts";
import type { Tags } from "./tags.ts";

/**
 * Running joins, and as many leaves and changes of tags. More are refused with `ERR_QUEUE_FULL`.
 * Only a loop that does not await reaches it.
 */
const MAX_WAITING_COMMANDS = 256;

export type CommandsConfig = Pick<
  MembershipConfig,
  "maxJoinAddresses" | "leaveTimeoutMs" | "updateTimeoutMs"
>;

export interface CommandsNeeds {
  readonly table: MemberTable;
  readonly local: LocalMember;
  readonly transitions: Transitions;
  readonly joins: Joins;
  readonly lost: LostMembers;
  readonly forgotten: Forgotten;
  readonly gone: GoneMembers;
  readonly pings: Pings;
  readonly pathTrials: PathTrials;
  /** Stopped by a leave: a node that leaves suspects and probes no members. */
  readonly prober: Pick<Prober, "stop">;
  readonly pushPull: Pick<PushPull, "stop">;
  readonly healer: Pick<Healer, "stop" | "handleSeeds">;
  readonly responder: Pick<Responder, "setAckPayload">;
  readonly news: NewsSender;
  readonly pingSender: PingSender;
  readonly exchanges: StateExchanges;
}

export interface SavedCommands {
  readonly leave: SavedPendingNews;
  readonly update: SavedPendingNews;
  readonly tags: Tags;
  readonly channels: ChannelSet;
}

export class Commands {
  readonly #config: CommandsConfig;
  readonly #needs: CommandsNeeds;
  readonly #pendingLeave = new PendingNews();
  readonly #pendingUpdate = new PendingNews();
  readonly #cluster: string | undefined;
  #tags: Tags;
  #channels = NO_CHANNELS;

  /** @throws HearsayError `ERR_OPTION`, `ERR_META_TOO_LARGE` */
  constructor(
    config: CommandsConfig,
    {
      tags = new Map(),
      cluster,
      isForming,
    }: Pick<MembershipInit, "tags" | "cluster" | "isForming">,
    needs: CommandsNeeds,
  ) {
    this.#config = config;
    this.#cluster = cluster;
    this.#needs = needs;
    this.#tags = tags;
    if (isForming === true) this.#channels = FORMING;
    needs.local.setMeta(ownMeta(tags, this.#channels, this.#cluster));
  }

  /** Whether a command waits for `settle`. */
  get isWaiting(): boolean {
    return this.#pendingLeave.isPending || this.#pendingUpdate.isPending;
  }

  /** When `settle` must next be called. */
  get deadline(): Instant {
    return earlier(this.#pendingLeave.deadline, this.#pendingUpdate.deadline);
  }

  /**
   * Lists the channels of the tenants, before anything about this node is sent.
   * @throws HearsayError `ERR_META_TOO_LARGE` when the tags leave no room for it
   */
  setChannels(channels: ChannelSet): void {
    this.#channels = (channels | (this.#channels & FORMING)) as ChannelSet;
    this.#needs.local.setMeta(ownMeta(this.#tags, this.#channels, this.#cluster));
  }

  handle(command: MembershipCommand, now: Instant, rng: Rng): void {
    try {
      switch (command.type) {
        case "join":
          return this.#join(command.id, command.addresses);
        case "askSeeds":
          return this.#askSeeds(command.addresses, rng);
        case "leave":
          return this.#leave(command.id, now);
        case "forceLeave":
          return this.#forceLeave(command.id, command.name, now);
        case "ping":
          return this.#ping(command.id, command.name, now);
        case "tryPath":
          return this.#tryPath(command.id, command.name, now, command.lessBytes);
        case "setAckPayload":
          return this.#needs.responder.setAckPayload(command.payload);
        case "setTags":
          return this.#setTags(command.id, command.tags, now);
        case "formed":
          return this.#formed(now);
        default:
          assertNever(command);
      }
    } catch (error) {
      if (!(error instanceof HearsayError) || !("id" in command)) throw error;
      const { code, message } = error;
      this.#needs.news.notify({ type: "commandFailed", id: command.id, code, message });
    }
  }

  /** News with this key has been sent as often as it may be. */
  handleSpent(key: string): void {
    if (key === this.#needs.local.member.name) this.#settleAll();
  }

  /** The application reports that a dead member has in fact left. */
  handleDeparted(name: string, now: Instant, prune = false): void {
    const { table, lost, gone, local } = this.#needs;
    const member = table.get(name);
    const isDead = member === undefined ? lost.get(name) !== undefined : member.state === "dead";
    if (isDead && !local.isLeaving) this.#declareLeft(name, now);
    if (prune && (member === undefined || member.state === "left")) gone.prune(name, member, now);
  }

  /** Finishes the waiting commands if they have timed out, or no other member is alive. */
  settle(now: Instant): void {
    if (!this.isWaiting) return;
    const { table } = this.#needs;
    if (table.othersIn("alive") + table.othersIn("suspect") === 0) return this.#settleAll();
    if (this.#pendingUpdate.deadline <= now) this.#settleUpdate();
    if (this.#pendingLeave.deadline <= now) this.#settleLeave(false);
  }

  save(): SavedCommands {
    return {
      leave: this.#pendingLeave.save(),
      update: this.#pendingUpdate.save(),
      tags: new Map(this.#tags),
      channels: this.#channels,
    };
  }

  restore({ leave, update, tags, channels }: SavedCommands): void {
    this.#pendingLeave.restore(leave);
    this.#pendingUpdate.restore(update);
    this.#tags = tags;
    this.#channels = channels;
  }

  #refuseTooMany(command: string, waiting: number): void {
    if (waiting < MAX_WAITING_COMMANDS) return;
    const message = `${command}: ${MAX_WAITING_COMMANDS} of them are under way already`;
    throw new HearsayError("ERR_QUEUE_FULL", message);
  }

  #join(id: number, addresses: readonly Address[]): void {
    this.#refuseAfterLeave("join");
    this.#refuseTooMany("join", this.#needs.joins.size);
    const { maxJoinAddresses } = this.#config;
    if (addresses.length > maxJoinAddresses) {
      throw optionError("addresses", `at most ${maxJoinAddresses} of them`, addresses.length);
    }
    const { joins, exchanges } = this.#needs;
    joins.start(id, this.#others(addresses), exchanges);
  }

  #askSeeds(addresses: readonly Address[], rng: Rng): void {
    if (this.#needs.local.isLeaving) return;
    const some = this.#others(addresses).slice(0, this.#config.maxJoinAddresses);
    const { healer, exchanges } = this.#needs;
    healer.handleSeeds(some, rng, exchanges);
  }

  /** Lists of seeds often contain all nodes, this one included. */
  #others(addresses: readonly Address[]): Address[] {
    const own = this.#needs.local.member.address;
    return addresses.filter((address) => address !== own);
  }

  #leave(id: number, now: Instant): void {
    this.#refuseTooMany("leave", this.#pendingLeave.size);
    const { local, prober, pushPull, healer, transitions, news } = this.#needs;
    if (!local.isLeaving) {
      prober.stop();
      pushPull.stop();
      healer.stop();
      transitions.leave(now, news);
    } else if (!this.#pendingLeave.isPending) {
      return news.notify({ type: "leaveDone", id, complete: true });
    }
    this.#pendingLeave.await(id, this.#config.leaveTimeoutMs, now);
  }

  /**
   * Sends a leave on behalf of the member. memberlist's nodes then list it as left if they consider
   * it suspect or alive; hearsay nodes also if they consider it dead.
   */
  #forceLeave(id: number, name: string, now: Instant): void {
    this.#refuseAfterLeave("forceLeave");
    if (this.#needs.table.get(name)?.state === "alive") {
      const advice = "it would refute; stop it, and wait until it is suspected";
      throw new HearsayError("ERR_STATE", `forceLeave: ${name} is alive: ${advice}`);
    }
    this.#declareLeft(name, now);
    this.#needs.news.notify({ type: "forcedOut", id });
  }

  #declareLeft(name: string, now: Instant): void {
    const { table, lost, forgotten, gone, transitions, news } = this.#needs;
    const member = table.get(name);
    const known = member ?? lost.get(name) ?? gone.get(name, now);
    if (known === undefined) {
      throw new HearsayError("ERR_UNKNOWN_MEMBER", `forceLeave: no member is named ${name}`);
    }
    const { incarnation } = known;
    const claim = { type: "dead", incarnation, node: name, from: name } as const;
    if (member === undefined) {
      lost.remove(name);
      gone.depart(name, incarnation, { type: "forcedOut" }, now);
      if (forgotten.remember(name, incarnation, now)) news.drop("forgottenGivenUp");
      news.spread(claim);
    } else if (member.state !== "left") {
      transitions.depart(member, claim, { type: "forcedOut" }, now, news);
    }
  }

  #ping(id: number, name: string, now: Instant): void {
    const { pings, pingSender } = this.#needs;
    pings.start(id, this.#other("ping", name), now, pingSender);
  }

  #tryPath(id: number, name: string, now: Instant, lessBytes?: number): void {
    const { pathTrials, pingSender } = this.#needs;
    pathTrials.start(id, this.#other("tryPath", name), now, pingSender, lessBytes);
  }

  /** The member of this name, if it is not this node. */
  #other(command: string, name: string): Member {
    const { table, local } = this.#needs;
    const member = table.get(name);
    if (member === undefined) {
      throw new HearsayError("ERR_UNKNOWN_MEMBER", `${command}: no member is named ${name}`);
    }
    if (member === local.member) throw optionError("name", "another member than ourselves", name);
    return member;
  }

  #setTags(id: number, tags: Tags, now: Instant): void {
    this.#refuseAfterLeave("setTags");
    this.#refuseTooMany("setTags", this.#pendingUpdate.size);
    const meta = ownMeta(tags, this.#channels, this.#cluster);
    const { transitions, news } = this.#needs;
    if (!transitions.updateSelf(meta, now, news)) {
      throw new HearsayError("ERR_STATE", "tags: no higher incarnation is left");
    }
    this.#tags = tags;
    this.#pendingUpdate.await(id, this.#config.updateTimeoutMs, now);
  }

  #formed(now: Instant): void {
    const { local, transitions, news } = this.#needs;
    if (local.isLeaving || (this.#channels & FORMING) === 0) return;
    this.#channels = (this.#channels & ~FORMING) as ChannelSet;
    transitions.updateSelf(ownMeta(this.#tags, this.#channels, this.#cluster), now, news);
  }

  #refuseAfterLeave(command: string): void {
    if (!this.#needs.local.isLeaving) return;
    const advice = "a node that comes back is a new one";
    throw new HearsayError("ERR_STATE", `${command} after leave: ${advice}`);
  }

  #settleAll(): void {
    this.#settleUpdate();
    this.#settleLeave(true);
  }

  #settleUpdate(): void {
    for (const id of this.#pendingUpdate.take()) this.#needs.news.notify({ type: "tagsSet", id });
  }

  #settleLeave(complete: boolean): void {
    for (const id of this.#pendingLeave.take())
      this.#needs.news.notify({ type: "leaveDone", id, complete });
  }
}
