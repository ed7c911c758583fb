/**
 * The state machine of application channels. A channel is a named stream of values, carried by
 * sessions, between the members that have opened that name.
 *
 * Sessions deliver messages once and in order. This state machine also tracks which members take
 * part and how much each member has handled, so that back-pressure extends from the receiving
 * application to the sender.
 * @see docs/channels.md
 * @module
 */
import {
  assertNever,
  CONTROL_FLOW,
  Deadlines,
  earlier,
  later,
  LazyMap,
  LazySet,
} from "../../../core/kernel/index.ts";
import {
  LivingMembers,
  NEVER,
  RESPONSE_MS,
  restoreState,
  saveState,
} from "../../../core/kernel/index.ts";
import { unknownMemberMessage, wiring } from "../../../core/kernel/index.ts";
import type {
  ErrorCode,
  Instant,
  NodeSignal,
  PeerId,
  Peers,
  Rng,
  Saved,
} from "../../../core/kernel/index.ts";
import type {
  SessionEffects,
  SessionInput,
  Tenant,
  TenantInput,
} from "../../../core/kernel/index.ts";
import type { TenantWire } from "../../../core/kernel/index.ts";
import { Conversations } from "./conversations.ts";
import type { Conversation } from "./conversations.ts";
import type { ChannelEnd, ChannelsCommand, ChannelsEvent } from "./events.ts";
import { CHANNELS_ID, CHANNELS_MESSAGES, MAX_CHANNEL_VALUE_BYTES } from "./wire.ts";
import type { ChannelsMessage, ChannelValue } from "./wire.ts";

/**
 * A sender waits once a member has this many unhandled bytes on one channel. A larger window is
 * faster on links with high latency, but uses more memory.
 */
const CHANNEL_WINDOW_BYTES: number = 1 << 20;
/**
 * Handled values are acknowledged after this delay, or as soon as they make up a quarter of the
 * window. The delay lets many values share one acknowledgement.
 */
const REPORT_MS = 20;
/**
 * The maximum size, in bytes, of one channel that a member has not handled yet, if the sender does
 * not await its calls. Beyond the limit, `send` is refused with `ERR_QUEUE_FULL`, and `publish`
 * drops the member. The limit equals the size of the largest value.
 */
const MAX_CHANNEL_BACKLOG_BYTES: number = 64 << 20;
/**
 * The overhead that is counted for each value in addition to its payload. Sessions count the same
 * overhead.
 */
const VALUE_BYTES = 128;
/**
 * If a conversation with a live member has ended, the channel is offered again after this delay.
 * The delay avoids a busy loop with a member that keeps lagging.
 */
const REOPEN_MS = RESPONSE_MS;
/**
 * The number of session flows over which conversations are spread. It is so large that two
 * conversations rarely share a flow.
 */
const FLOWS = 0xff_ffff;

type Effects = SessionEffects<ChannelsMessage>;

export class Channels implements Tenant<ChannelsMessage, ChannelsCommand> {
  readonly name = "hearsay.channels";
  readonly wire: TenantWire<ChannelsMessage> = wiring({
    messages: CHANNELS_MESSAGES,
    sessions: { fullBytes: 4 * MAX_CHANNEL_BACKLOG_BYTES },
  });
  readonly #peers: Peers;
  private readonly members: LivingMembers;
  private readonly conversations = new Conversations();
  /** The peers whose session buffer, which all channels share, is full. */
  private readonly full = new LazySet<PeerId>();
  private readonly flushes = new LazyMap<number, PeerId>();
  private readonly reopenings = new Deadlines<PeerId>();
  /**
   * The conversations with handled values that are not acknowledged yet. They are acknowledged at
   * `reportAt`.
   */
  private readonly unreported = new LazySet<number>();
  private reportAt: Instant = NEVER;

  constructor(peers: Peers, members: LivingMembers = new LivingMembers(peers)) {
    this.#peers = peers;
    this.members = members;
  }

  get deadline(): Instant {
    return earlier(this.reportAt, this.reopenings.next);
  }

  /**
   * The number of other live members that support channels, which Serf and memberlist do not.
   * @internal
   */
  get capableMembers(): number {
    let count = 0;
    for (const peer of this.members.peers) if (this.#peers.understands(peer, CHANNELS_ID)) count++;
    return count;
  }

  /** Returns all conversations of a channel, or only its conversation with `member`. */
  conversationsOf(name: string, member?: string): readonly Readonly<Conversation>[] {
    const all = this.conversations.of(name);
    if (member === undefined) return [...(all?.values() ?? [])];
    const one = all?.get(member);
    return one === undefined ? [] : [one];
  }

  /** Whether the window of this conversation has space, so that a sender need not wait. */
  hasCapacity({ sentBytes, handledBytes }: Readonly<Conversation>): boolean {
    return sentBytes - handledBytes < CHANNEL_WINDOW_BYTES;
  }

  /** Returns the error code and message if a value cannot be sent to a member. */
  refusalOf(name: string, member: string): readonly [ErrorCode, string] | undefined {
    const conversation = this.conversations.of(name)?.get(member);
    const peer = conversation?.peer ?? this.members.get(member);
    if (peer === undefined) return ["ERR_UNKNOWN_MEMBER", unknownMemberMessage(member)];
    if (!this.#peers.understands(peer, CHANNELS_ID)) {
      return ["ERR_PEER_INCAPABLE", `${member} has no channels: it runs plain memberlist or Serf`];
    }
    if (!this.full.has(peer) && !(conversation && isOverfull(conversation))) return undefined;
    return ["ERR_QUEUE_FULL", `too many values are waiting for ${member}: await each send()`];
  }

  handle(
    input: TenantInput<ChannelsMessage, ChannelsCommand>,
    now: Instant,
    _rng: Rng,
    effects: Effects,
  ): void {
    switch (input.type) {
      case "message":
        if (input.isPosted !== true) return effects.drop("notLinked");
        return this.#onMessage(input.peer, input.message, now, effects);
      case "command":
        return this.#onCommand(input.command, now, effects);
      case "signal":
        return this.#onSignal(input.signal, effects);
      case "timeout":
        return this.#onTimeout(now, effects);
      default:
    }
  }

  handleSession(input: SessionInput, now: Instant, _rng: Rng, effects: Effects): void {
    const { peer } = input;
    if (input.type === "flushed") this.#flushed(input.ticket, effects);
    if (input.type === "sessionFull") this.full.add(peer);
    if (input.type === "sessionFree") this.full.delete(peer);
    if (input.type !== "sessionDown") return;
    const { reason } = input;
    this.full.delete(peer);
    for (const one of this.conversations.withPeer(peer)) this.#end(one, reason, effects);
    for (const [id, flushed] of this.flushes) {
      if (flushed === peer) this.#flushed(id, effects);
    }
    if (!this.#isMember(peer)) return;
    if (reason !== "replaced") return this.reopenings.set(peer, later(now, REOPEN_MS));
    // Offer the channels again right away, or `ready()` would see no conversation to wait for.
    for (const name of this.conversations.names) this.#offerChannel(name, peer, effects);
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  #onCommand(command: ChannelsCommand, now: Instant, effects: Effects): void {
    const conversations = this.conversations;
    switch (command.type) {
      case "open":
        conversations.open(command.name);
        for (const peer of this.members.peers) this.#offerChannel(command.name, peer, effects);
        return;
      case "close":
        for (const one of conversations.of(command.name)?.values() ?? []) {
          this.#close(one, "closed", effects);
        }
        return conversations.close(command.name);
      case "send":
        if (command.to === undefined) return this.#publish(command.name, command, now, effects);
        return this.#sendTo(command.name, command.to, command, effects);
      case "take":
        return this.#take(command, now, effects);
      case "ask":
        for (const one of command.conversations.flatMap((n) => conversations.numbered(n) ?? [])) {
          effects.post(
            one.peer,
            { type: "ask", number: one.number, count: one.sent },
            CONTROL_FLOW,
          );
        }
        return;
      case "flush":
        return this.#flush(command.id, command.member, effects);
      default:
        assertNever(command);
    }
  }

  #onMessage(peer: PeerId, message: ChannelsMessage, now: Instant, effects: Effects): void {
    const { number } = message;
    if (message.type === "open") return this.#onOpen(peer, message.name, number, effects);
    const isOfOurs = message.type === "decline" || message.type === "taken";
    const conversations = this.conversations;
    const one = isOfOurs ? conversations.numbered(number) : conversations.incoming(peer, number);
    // Ignore a message that was in flight when its conversation ended.
    if (one?.peer !== peer) return;
    switch (message.type) {
      case "value":
        return this.#onValue(one, message, now, effects);
      case "ask":
        one.asked = message.count;
        if (one.taken >= one.asked) this.#report(one, effects);
        return;
      case "taken":
        one.handled = Math.min(message.count, one.sent);
        one.handledBytes = Math.min(message.bytes, one.sentBytes);
        return notify({ type: "channelProgress", name: one.name }, effects);
      case "decline":
        return this.#end(one, "notOpen", effects);
      case "end":
        return this.#end(one, message.isDropped === true ? "dropped" : "closed", effects);
      default:
        assertNever(message);
    }
  }

  #onOpen(peer: PeerId, name: string, number: number, effects: Effects): void {
    const member = this.#peers.nameOf(peer);
    const all = this.conversations.of(name);
    if (number === 0 || this.conversations.incoming(peer, number)) return effects.drop("malformed");
    if (all === undefined) return effects.post(peer, { type: "decline", number }, CONTROL_FLOW);
    const known = all.get(member);
    if (known !== undefined && known.peer !== peer) this.#end(known, "replaced", effects);
    // The peer's earlier `open` crossed this node's `end` on the network. Reset only the incoming
    // direction, because the peer still counts the values that this node has sent since then.
    else if (known !== undefined && known.otherNumber !== 0) this.#resetIncoming(known, effects);
    this.conversations.openIncoming(all.get(member) ?? this.#begin(name, peer, effects), number);
    effects.expect(peer, true);
    notify({ type: "channelUp", name, member }, effects);
  }

  #resetIncoming(one: Conversation, effects: Effects): void {
    const { name, member } = one;
    this.unreported.delete(one.number);
    this.conversations.closeIncoming(one);
    notify({ type: "channelDown", name, member, reason: "closed", wasUp: true, lost: 0 }, effects);
  }

  #onValue(one: Conversation, value: ChannelValue, now: Instant, effects: Effects): void {
    const { name, member, number: conversation, otherNumber: direction } = one;
    const { payload, isJson } = value;
    const bytes = sizeOf(value);
    one.receivedBytes += bytes;
    const max = MAX_CHANNEL_BACKLOG_BYTES + MAX_CHANNEL_VALUE_BYTES + VALUE_BYTES;
    if (one.receivedBytes - one.takenBytes > max) return this.#giveUp(one, now, effects);
    notify(
      { type: "channelValue", name, member, conversation, direction, payload, isJson, bytes },
      effects,
    );
  }

  /**
   * Records that the application has handled values. They are acknowledged after `REPORT_MS`, or
   * immediately if the sender has asked or might otherwise have to wait.
   */
  #take(command: Extract<ChannelsCommand, { type: "take" }>, now: Instant, effects: Effects): void {
    const one = this.conversations.numbered(command.conversation);
    if (one?.otherNumber !== command.direction) return;
    one.taken += command.count;
    one.takenBytes += command.bytes;
    const isAsked = one.asked > 0 && one.taken >= one.asked;
    if (isAsked || one.takenBytes - one.reportedBytes >= CHANNEL_WINDOW_BYTES / 4) {
      return this.#report(one, effects);
    }
    this.unreported.add(one.number);
    this.reportAt = earlier(this.reportAt, later(now, REPORT_MS));
  }

  #report(one: Conversation, effects: Effects): void {
    const { peer, otherNumber: number, taken: count, takenBytes: bytes } = one;
    this.unreported.delete(one.number);
    one.reportedBytes = bytes;
    if (count >= one.asked) one.asked = 0;
    effects.post(peer, { type: "taken", number, count, bytes }, CONTROL_FLOW);
  }

  #onSignal(signal: NodeSignal, effects: Effects): void {
    this.members.handle(signal);
    if (signal.type === "peerDown") this.reopenings.delete(signal.peer);
    if (signal.type !== "peerUp" && signal.type !== "channelsLearnt") return;
    for (const name of this.conversations.names) this.#offerChannel(name, signal.peer, effects);
  }

  #onTimeout(now: Instant, effects: Effects): void {
    for (;;) {
      const peer = this.reopenings.takeDue(now);
      if (peer === undefined) break;
      if (this.full.has(peer)) this.reopenings.set(peer, later(now, REOPEN_MS));
      else for (const name of this.conversations.names) this.#offerChannel(name, peer, effects);
    }
    if (now < this.reportAt) return;
    this.reportAt = NEVER;
    for (const number of this.unreported) {
      this.#report(this.conversations.numbered(number) as Conversation, effects);
    }
  }

  #isMember(peer: PeerId): boolean {
    return this.members.get(this.#peers.nameOf(peer)) === peer;
  }

  #offerChannel(name: string, peer: PeerId, effects: Effects): void {
    const known = this.conversations.of(name)?.get(this.#peers.nameOf(peer));
    if (known?.peer === peer || !this.#peers.understands(peer, CHANNELS_ID)) return;
    if (known !== undefined) this.#end(known, "replaced", effects);
    this.#begin(name, peer, effects);
  }

  #begin(name: string, peer: PeerId, effects: Effects): Conversation {
    const one = this.conversations.begin(name, this.#peers.nameOf(peer), peer);
    effects.post(peer, { type: "open", number: one.number, name }, CONTROL_FLOW);
    return one;
  }

  #sendTo(name: string, member: string, value: ChannelValue, effects: Effects): void {
    const all = this.conversations.of(name);
    if (all === undefined || this.refusalOf(name, member)) return effects.drop("channelRefused");
    const one = all.get(member) ?? this.#begin(name, this.members.get(member) as PeerId, effects);
    one.isAddressed = true;
    this.#send(one, value, effects);
  }

  /**
   * Sends a value to all members. A member that is far behind is dropped, so that it neither blocks
   * the other members nor misses a value without notice.
   */
  #publish(name: string, value: ChannelValue, now: Instant, effects: Effects): void {
    for (const one of this.conversations.of(name)?.values() ?? []) {
      if (isOverfull(one) || this.full.has(one.peer)) this.#giveUp(one, now, effects);
      else this.#send(one, value, effects);
    }
  }

  #send(one: Conversation, { payload, isJson }: ChannelValue, effects: Effects): void {
    const value = { type: "value", number: one.number, payload, isJson } as const;
    one.sent++;
    one.sentBytes += sizeOf(value);
    effects.post(one.peer, value, 1 + (one.number % FLOWS));
  }

  #giveUp(one: Conversation, now: Instant, effects: Effects): void {
    this.#close(one, "overLimit", effects);
    if (this.#isMember(one.peer)) this.reopenings.set(one.peer, later(now, REOPEN_MS));
  }

  /** Ends a conversation, and notifies its member. */
  #close(one: Conversation, reason: ChannelEnd, effects: Effects): void {
    if (this.unreported.has(one.number)) this.#report(one, effects);
    const isDropped = reason === "overLimit" || undefined;
    effects.post(one.peer, { type: "end", number: one.number, isDropped }, CONTROL_FLOW);
    this.#end(one, reason, effects);
  }

  #end(one: Conversation, reason: ChannelEnd, effects: Effects): void {
    const { name, member, peer } = one;
    const wasUp = one.otherNumber !== 0;
    this.conversations.end(one);
    this.unreported.delete(one.number);
    if (wasUp && !this.conversations.isUp(peer)) effects.expect(peer, false);
    // Published values do not count as lost for a member that never had the channel open.
    const lost = wasUp || one.isAddressed ? one.sent - one.handled : 0;
    notify({ type: "channelDown", name, member, reason, wasUp, lost }, effects);
  }

  #flush(id: number, member: string, effects: Effects): void {
    const peer = this.members.get(member);
    if (peer === undefined || !this.#peers.understands(peer, CHANNELS_ID)) {
      return this.#flushed(id, effects);
    }
    this.flushes.set(id, peer);
    effects.flush(peer, id);
  }

  #flushed(id: number, effects: Effects): void {
    this.flushes.delete(id);
    notify({ type: "memberFlushed", id }, effects);
  }
}

function sizeOf({ payload }: ChannelValue): number {
  return VALUE_BYTES + (payload?.length ?? 0);
}

function isOverfull({ sentBytes, handledBytes }: Conversation): boolean {
  return sentBytes - handledBytes >= MAX_CHANNEL_BACKLOG_BYTES;
}

/** Reports an event. The parameter type makes the compiler check it. */
function notify(event: ChannelsEvent, effects: Effects): void {
  effects.notify(event);
}
