/**
 * A conversation is one channel's connection to one member. It exists while that member has the
 * channel open, or has not answered yet.
 * @module
 */
import { LazyMap } from "../../../core/kernel/index.ts";
import type { PeerId } from "../../../core/kernel/index.ts";

export interface Conversation {
  readonly name: string;
  readonly member: string;
  readonly peer: PeerId;
  /** The number that identifies the direction from this node to the member. */
  readonly number: number;
  /**
   * The number that identifies the direction from the member, or 0 until the member has opened it.
   */
  otherNumber: number;
  /** Whether a value was addressed to this member with `send`, as opposed to `publish`. */
  isAddressed: boolean;
  /** The numbers of values and bytes that were sent, and that the member has handled. */
  sent: number;
  sentBytes: number;
  handled: number;
  handledBytes: number;
  /**
   * The counters of the incoming direction: the bytes received, the values and bytes that this node
   * has handled, and the handled bytes that it has acknowledged.
   */
  receivedBytes: number;
  taken: number;
  takenBytes: number;
  reportedBytes: number;
  /** The count of handled values that the member is waiting for, or 0 if it is not waiting. */
  asked: number;
}

export class Conversations {
  /** The conversations, keyed by channel name and then by member name. */
  private readonly channels = new LazyMap<string, Map<string, Conversation>>();
  private readonly byNumber = new LazyMap<number, Conversation>();
  /** The conversations that are up, keyed by peer and then by `otherNumber`. */
  private readonly byOtherNumber = new LazyMap<PeerId, Map<number, Conversation>>();
  private count = 0;

  /** The names of the open channels. */
  get names(): Iterable<string> {
    return this.channels.keys();
  }

  open(name: string): void {
    if (!this.channels.has(name)) this.channels.set(name, new Map());
  }

  close(name: string): void {
    this.channels.delete(name);
  }

  /** Returns the conversations of a channel by member name, or `undefined` if it is not open. */
  of(name: string): ReadonlyMap<string, Conversation> | undefined {
    return this.channels.get(name);
  }

  withPeer(peer: PeerId): Conversation[] {
    return [...this.byNumber.values()].filter((one) => one.peer === peer);
  }

  numbered(number: number): Conversation | undefined {
    return this.byNumber.get(number);
  }

  incoming(peer: PeerId, otherNumber: number): Conversation | undefined {
    return this.byOtherNumber.get(peer)?.get(otherNumber);
  }

  /** Whether any conversation with this peer is up. */
  isUp(peer: PeerId): boolean {
    return this.byOtherNumber.has(peer);
  }

  begin(name: string, member: string, peer: PeerId): Conversation {
    const number = ++this.count;
    const sending = { isAddressed: false, sent: 0, sentBytes: 0, handled: 0, handledBytes: 0 };
    const one = { name, member, peer, number, otherNumber: 0, ...sending, ...NOTHING_RECEIVED };
    this.channels.get(name)?.set(member, one);
    this.byNumber.set(number, one);
    return one;
  }

  /** Records that the member has opened its direction of the conversation. */
  openIncoming(conversation: Conversation, otherNumber: number): void {
    conversation.otherNumber = otherNumber;
    const incoming = this.byOtherNumber.get(conversation.peer) ?? new Map<number, Conversation>();
    this.byOtherNumber.set(conversation.peer, incoming.set(otherNumber, conversation));
  }

  /** Records that the member's direction of the conversation has ended. */
  closeIncoming(conversation: Conversation): void {
    const incoming = this.byOtherNumber.get(conversation.peer);
    incoming?.delete(conversation.otherNumber);
    if (incoming?.size === 0) this.byOtherNumber.delete(conversation.peer);
    Object.assign(conversation, NOTHING_RECEIVED, { otherNumber: 0 });
  }

  end(conversation: Conversation): void {
    this.channels.get(conversation.name)?.delete(conversation.member);
    this.byNumber.delete(conversation.number);
    this.closeIncoming(conversation);
  }
}

const NOTHING_RECEIVED = { receivedBytes: 0, taken: 0, takenBytes: 0, reportedBytes: 0, asked: 0 };
