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
  /** Names this node's direction. */
  readonly number: number;
  /** Names the member's direction; 0 until it has opened that. */
  otherNumber: number;
  /** Whether a value was sent to this member by its name. */
  isAddressed: boolean;
  /** Values and bytes that were sent, and those that the member has handled. */
  sent: number;
  sentBytes: number;
  handled: number;
  handledBytes: number;
  /**
   * Bytes that were received; values and bytes that this node has handled; and handled bytes that
   * it has acknowledged.
   */
  receivedBytes: number;
  taken: number;
  takenBytes: number;
  reportedBytes: number;
  /** The member waits until so many values are handled; 0 if it does not. */
  asked: number;
}

export class Conversations {
  /** By channel and member. */
  private readonly channels = new LazyMap<string, Map<string, Conversation>>();
  private readonly byNumber = new LazyMap<number, Conversation>();
  /** Those that are up, by peer and `otherNumber`. */
  private readonly byOtherNumber = new LazyMap<PeerId, Map<number, Conversation>>();
  private count = 0;

  /** The open channels. */
  get names(): Iterable<string> {
    return this.channels.keys();
  }

  open(name: string): void {
    if (!this.channels.has(name)) this.channels.set(name, new Map());
  }

  close(name: string): void {
    this.channels.delete(name);
  }

  /** By member; `undefined` if the channel is not open. */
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

  /** The member has opened its direction. */
  openIncoming(conversation: Conversation, otherNumber: number): void {
    conversation.otherNumber = otherNumber;
    const incoming = this.byOtherNumber.get(conversation.peer) ?? new Map<number, Conversation>();
    this.byOtherNumber.set(conversation.peer, incoming.set(otherNumber, conversation));
  }

  /** The member's direction is over. */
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
