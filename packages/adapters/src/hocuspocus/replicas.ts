/**
 * Tracks which other instances have each document open, and owns the channel to them. An instance
 * that has a document open is a replica of that document.
 *
 * All instances are notified when a document opens or closes. All other messages go only to the
 * document's replicas. The channel preserves the order of each sender's messages, so a response
 * also proves that all earlier messages from that sender have arrived.
 * @module
 */
import { HearsayError } from "hearsay";
import type { HearsayNode, ReliableChannel } from "hearsay";
import type { ProgramNode } from "../node/program-node.ts";
import { unsentReporter } from "../node/troubles.ts";
import { decodeDocumentMessage, encodeDocumentMessage } from "./messages.ts";
import type { DocumentHead } from "./messages.ts";

/**
 * The number of documents that a Hocuspocus instance can have open. Further documents fail to load
 * with `ERR_QUEUE_FULL`. The limit bounds memory use and is far above normal use.
 */
export const MAX_OPEN_DOCUMENTS = 131_072;

export interface ReplicasListener {
  /** Called when an instance has joined or is reachable again. */
  up(member: string): void;
  /** Called when an instance that had this document open is lost. */
  lost(name: string, member: string): void;
  message(head: DocumentHead, body: Uint8Array, member: string): void;
}

interface PendingRequest {
  readonly name: string;
  /** The instances that have not answered. */
  readonly awaited: Set<string>;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class DocumentReplicas {
  /**
   * The number of membership changes so far. An instance that was unreachable may have stored edits
   * that this instance never received.
   */
  changes = 0;
  readonly #node: HearsayNode;
  readonly #listener: ReplicasListener;
  readonly #channel: ReliableChannel<Uint8Array>;
  readonly #unsent: (error: unknown) => void;
  readonly #unlisten: readonly (() => void)[];
  /** The names of the documents that each instance has open. */
  readonly #open = new Map<string, Set<string>>();
  readonly #requests = new Map<number, PendingRequest>();
  #ready: Promise<void> | undefined;
  #lastId = 0;
  #isClosed = false;

  constructor(program: ProgramNode, channel: string, listener: ReplicasListener) {
    const { node } = program;
    this.#node = node;
    this.#listener = listener;
    this.#unsent = unsentReporter(program, channel);
    this.#channel = node.channel<Uint8Array>(channel, {
      up: (member) => this.#onUp(member),
      down: (member) => this.#onDown(member),
      message: (message, member) => this.#receive(message, member),
    });
    this.#unlisten = [
      node.on("suspect", () => this.#settleAll()),
      // A member that has rejoined can grant a store lock before its channel is up.
      node.on("join", () => void this.changes++),
    ];
  }

  /** Resolves when the other instances are known, or when the channel has closed. */
  ready(): Promise<void> {
    return (this.#ready ??= this.#channel.ready().catch(() => {}));
  }

  get ownName(): string {
    return this.#node.name;
  }

  all(): string[] {
    return [...this.#open.keys()];
  }

  of(name: string): string[] {
    const replicas: string[] = [];
    for (const [member, names] of this.#open) if (names.has(name)) replicas.push(member);
    return replicas;
  }

  send(members: readonly string[], head: DocumentHead, body?: Uint8Array): void {
    if (members.length === 0) return;
    const message = encodeDocumentMessage(head, body);
    for (const member of members) {
      this.#channel.send(member, message).catch((error) => this.#onRefused(member, head, error));
    }
  }

  /**
   * Requests the changes that a state vector lacks. Resolves when each instance has responded or is
   * lost. The request does not wait for a suspect instance, unless that instance has the document
   * open.
   * @throws HearsayError `ERR_MESSAGE_TOO_LARGE`
   */
  ask(
    members: readonly string[],
    name: string,
    stateVector: Uint8Array,
    isOpening = false,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const id = ++this.#lastId;
      this.#requests.set(id, { name, awaited: new Set(members), resolve, reject });
      this.send(members, { type: "ask", name, id, isOpening }, stateVector);
      this.#settle(id);
    });
  }

  /** Closes the channel. Pending and future requests resolve without waiting for responses. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const unlisten of this.#unlisten) unlisten();
    this.#open.clear();
    this.#settleAll();
    await this.#channel.close();
  }

  #onUp(member: string): void {
    if (this.#isClosed) return;
    this.changes++;
    this.#open.set(member, new Set());
    this.#listener.up(member);
  }

  #onDown(member: string): void {
    const names = this.#open.get(member) ?? [];
    this.changes++;
    this.#open.delete(member);
    this.#settleAll();
    for (const name of names) this.#listener.lost(name, member);
  }

  #receive(message: Uint8Array, member: string): void {
    const names = this.#open.get(member);
    if (names === undefined) return;
    const [head, body] = decodeDocumentMessage(message);
    if (head.type === "ask" && names.size < MAX_OPEN_DOCUMENTS) names.add(head.name);
    if (head.type === "close") names.delete(head.name);
    // Settle the request first. Its caller resumes only after this method has returned, and resumes
    // even if an application observer throws in the listener below.
    if (head.type === "answer" && head.id !== undefined) {
      const request = this.#requests.get(head.id);
      request?.awaited.delete(member);
      if (head.isTooLarge === true) request?.reject(tooLarge(head.name, member));
      this.#settle(head.id);
    }
    this.#listener.message(head, body, member);
  }

  #settleAll(): void {
    for (const id of this.#requests.keys()) this.#settle(id);
  }

  #settle(id: number): void {
    const request = this.#requests.get(id);
    if (request === undefined) return;
    for (const member of request.awaited) {
      const names = this.#open.get(member);
      if (names === undefined) continue;
      if (names.has(request.name) || this.#node.member(member)?.state !== "suspect") return;
    }
    this.#requests.delete(id);
    request.resolve();
  }

  #onRefused(member: string, head: DocumentHead, error: HearsayError): void {
    // A `down` event for this member will follow.
    if (error.code === "ERR_UNKNOWN_MEMBER") return;
    this.#unsent(error);
    const { name } = head;
    if (error.code === "ERR_MESSAGE_TOO_LARGE" && head.type === "answer") {
      this.send([member], { type: "answer", name, id: head.id, isTooLarge: true });
    }
    // `publish` disconnects a member that is this far behind. When the member is up again, both
    // sides resynchronize all documents.
    if (error.code === "ERR_QUEUE_FULL" && this.#open.has(member)) {
      this.#channel.publish(encodeDocumentMessage({ type: "nothing", name })).catch(this.#unsent);
    }
  }
}

function tooLarge(name: string, member: string): HearsayError {
  const message = `${member} cannot send the document ${JSON.stringify(name)}, because it exceeds 64 MiB: split the document`;
  return new HearsayError("ERR_MESSAGE_TOO_LARGE", message, { received: name });
}
