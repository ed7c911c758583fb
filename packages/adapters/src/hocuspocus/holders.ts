/**
 * Which other instances have which document open, and the one channel to them. Such an instance is a holder of the document.
 *
 * All instances hear when a document opens and closes. Everything else goes to its holders only. The channel keeps the order of
 * each sender, so an answer also proves that all earlier messages of its sender have arrived.
 * @module
 */
import { HearsayError } from "hearsay";
import type { HearsayNode, ReliableChannel } from "hearsay";
import type { ProgramNode } from "../node/program-node.ts";
import { unsentReporter } from "../node/troubles.ts";
import { decodeDocumentMessage, encodeDocumentMessage } from "./messages.ts";
import type { DocumentHead } from "./messages.ts";

/** Documents that an instance of Hocuspocus has open. Further ones fail to load with `ERR_QUEUE_FULL`. */
export const MAX_OPEN_DOCUMENTS = 131_072;

export interface HoldersListener {
  /** An instance is new, or is back. */
  met(member: string): void;
  /** An instance is gone, and had this document open. */
  lost(name: string, member: string): void;
  message(head: DocumentHead, body: Uint8Array, member: string): void;
}

interface Question {
  readonly name: string;
  /** The instances that have not answered. */
  readonly awaited: Set<string>;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class DocumentHolders {
  /** Counts the instances that have come or gone. One that was away may have stored what this one never got. */
  changes = 0;
  readonly #node: HearsayNode;
  readonly #listener: HoldersListener;
  readonly #channel: ReliableChannel<Uint8Array>;
  readonly #unsent: (error: unknown) => void;
  readonly #unlisten: readonly (() => void)[];
  /** The names of the open documents, by instance. */
  readonly #open = new Map<string, Set<string>>();
  readonly #questions = new Map<number, Question>();
  #ready: Promise<void> | undefined;
  #lastId = 0;
  #isClosed = false;

  constructor(program: ProgramNode, channel: string, listener: HoldersListener) {
    const { node } = program;
    this.#node = node;
    this.#listener = listener;
    this.#unsent = unsentReporter(program, channel);
    this.#channel = node.channel<Uint8Array>(channel, {
      up: (member) => this.#meet(member),
      down: (member) => this.#lose(member),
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

  all(): string[] {
    return [...this.#open.keys()];
  }

  of(name: string): string[] {
    const holders: string[] = [];
    for (const [member, names] of this.#open) if (names.has(name)) holders.push(member);
    return holders;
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
  ask(members: readonly string[], name: string, stateVector: Uint8Array): Promise<void> {
    return new Promise((resolve, reject) => {
      const id = ++this.#lastId;
      this.#questions.set(id, { name, awaited: new Set(members), resolve, reject });
      this.send(members, { type: "ask", name, id }, stateVector);
      this.#settle(id);
    });
  }

  /** From now on, questions wait for no answer. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const unlisten of this.#unlisten) unlisten();
    this.#open.clear();
    this.#settleAll();
    await this.#channel.close();
  }

  #meet(member: string): void {
    if (this.#isClosed) return;
    this.changes++;
    this.#open.set(member, new Set());
    this.#listener.met(member);
  }

  #lose(member: string): void {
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
      const question = this.#questions.get(head.id);
      question?.awaited.delete(member);
      if (head.isTooLarge === true) question?.reject(tooLarge(head.name, member));
      this.#settle(head.id);
    }
    this.#listener.message(head, body, member);
  }

  #settleAll(): void {
    for (const id of this.#questions.keys()) this.#settle(id);
  }

  #settle(id: number): void {
    const question = this.#questions.get(id);
    if (question === undefined) return;
    for (const member of question.awaited) {
      const names = this.#open.get(member);
      if (names === undefined) continue;
      if (names.has(question.name) || this.#node.member(member)?.state !== "suspect") return;
    }
    this.#questions.delete(id);
    question.resolve();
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
  const message = `${member} cannot send the document ${JSON.stringify(name)}, which has more than 64 MiB: split it`;
  return new HearsayError("ERR_MESSAGE_TOO_LARGE", message, { received: name });
}
