/**
 * Which other instances have which document open, and the one channel to them. Such an instance is a replica of the document.
 *
 * All instances learn when a document opens and closes. Everything else goes to its replicas only. The channel keeps the order of
 * each sender, so an answer also proves that all earlier messages of its sender have arrived.
 * @module
 */
import { HearsayError } from "hearsay";
import type { HearsayNode, ReliableChannel } from "hearsay";
import type { ProgramNode } from "../node/program-node.ts";
import { unsentReporter } from "../node/troubles.ts";
import { decodeDocumentMessage, encodeDocumentMessage } from "./messages.ts";
import type { DocumentHead } from "./messages.ts";

/**
 * Documents that an instance of Hocuspocus has open. Further ones fail to load with
 * `ERR_QUEUE_FULL`. A bound on memory, far above normal use.
 */
export const MAX_OPEN_DOCUMENTS = 131_072;

export interface ReplicasListener {
  /** An instance is new, or is back. */
  up(member: string): void;
  /** An instance is gone, and had this document open. */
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
  /** Counts the instances that have come or gone. One that was away may have stored what this one never got. */
  changes = 0;
  readonly #node: HearsayNode;
  readonly #listener: ReplicasListener;
  readonly #channel: ReliableChannel<Uint8Array>;
  readonly #unsent: (error: unknown) => void;
  readonly #unlisten: readonly (() => void)[];
  /** The names of the open documents, by instance. */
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
      // A member that is back can grant a store before its channel is up.
      node.on("join", () => void this.changes++),
    ];
  }

  /** Resolves when the instances are known, or the channel has closed. */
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
   * Asks for the changes that a state vector lacks. Resolves when each instance has answered or is gone. An instance that is
   * suspect is not waited for, unless it holds the document.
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

  /** From now on, requests wait for no answer. */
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
    // The waiter goes on after this call, also if an observer of the application throws in it.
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
    // The member's `down` is on its way.
    if (error.code === "ERR_UNKNOWN_MEMBER") return;
    this.#unsent(error);
    const { name } = head;
    if (error.code === "ERR_MESSAGE_TOO_LARGE" && head.type === "answer") {
      this.send([member], { type: "answer", name, id: head.id, isTooLarge: true });
    }
    // `publish` gives up a member that is so far behind. Both sides compare all documents when it is up again.
    if (error.code === "ERR_QUEUE_FULL" && this.#open.has(member)) {
      this.#channel.publish(encodeDocumentMessage({ type: "nothing", name })).catch(this.#unsent);
    }
  }
}

function tooLarge(name: string, member: string): HearsayError {
  const message = `${member} cannot send the document ${JSON.stringify(name)}, because it exceeds 64 MiB: split the document`;
  return new HearsayError("ERR_MESSAGE_TOO_LARGE", message, { received: name });
}
