/**
 * The calls of socket.io that wait for all other servers.
 *
 * Each server answers with values and with their count, which is 0 if it lacks the namespace. A question ends when the servers are
 * known, and each has answered in full or is gone.
 * @module
 */
import { HearsayError } from "hearsay";
import type { Platform } from "../node/platform.ts";

/** Calls of socket.io, such as `fetchSockets`, that wait for other servers. More fail with `ERR_QUEUE_FULL`. */
const MAX_OPEN_QUESTIONS = 65_536;

export interface Asker {
  value(value: unknown): void;
  /** `count` is the number of values that the servers have promised. */
  end(error: Error | undefined, count: number): void;
}

/** A part of a server's answer. */
export type Answer =
  | { readonly type: "count"; readonly id: number; readonly count: number }
  | { readonly type: "value"; readonly id: number; readonly value?: unknown }
  | { readonly type: "failure"; readonly id: number; readonly words: string };

interface Question {
  readonly asker: Asker;
  readonly cancel: () => void;
  /** The servers whose answer is not complete. */
  readonly awaited: Map<string, { count: number | undefined; values: number }>;
  hasMet: boolean;
  count: number;
}

export class Questions {
  readonly #platform: Platform;
  readonly #meet: () => Promise<void>;
  readonly #open = new Map<number, Question>();
  /** Those that wait until the servers are known. */
  readonly #unmet = new Set<number>();
  #isMeeting = false;
  #count = 0;

  constructor(platform: Platform, meet: () => Promise<void>) {
    this.#platform = platform;
    this.#meet = meet;
  }

  nextId(): number {
    return ++this.#count;
  }

  /** Returns whether the question is to be sent. */
  open(id: number, servers: readonly string[], timeoutMs: number, asker: Asker): boolean {
    if (this.#open.size >= MAX_OPEN_QUESTIONS) {
      const words = `${MAX_OPEN_QUESTIONS} calls wait for other servers already: await them before you make more`;
      asker.end(new HearsayError("ERR_QUEUE_FULL", words), 0);
      return false;
    }
    const awaited = new Map(servers.map((server) => [server, { count: undefined, values: 0 }]));
    const cancel = this.#platform.setTimeout(() => this.#expire(id), timeoutMs);
    this.#open.set(id, { asker, cancel, awaited, hasMet: false, count: 0 });
    this.#unmet.add(id);
    if (!this.#isMeeting) void this.#awaitServers();
    return true;
  }

  /** Returns the questions that wait for this server from now on. It may have come too late to get them. */
  include(server: string): number[] {
    for (const id of this.#unmet) {
      this.#open.get(id)?.awaited.set(server, { count: undefined, values: 0 });
    }
    return [...this.#unmet];
  }

  lose(server: string): void {
    for (const [id, { awaited }] of this.#open) if (awaited.delete(server)) this.#check(id);
  }

  take(answer: Answer, server: string): void {
    const question = this.#open.get(answer.id);
    const state = question?.awaited.get(server);
    if (question === undefined || state === undefined) return;
    if (answer.type === "failure") {
      const words = `${server} cannot send its answer: ${answer.words}`;
      return this.#end(answer.id, new HearsayError("ERR_HANDLER", words, { received: server }));
    }
    if (answer.type === "value") {
      state.values++;
      question.asker.value(answer.value);
    } else if (state.count === undefined) {
      state.count = answer.count;
      question.count += answer.count;
    }
    if (state.values >= (state.count ?? Infinity)) question.awaited.delete(server);
    this.#check(answer.id);
  }

  async #awaitServers(): Promise<void> {
    this.#isMeeting = true;
    await this.#meet();
    this.#isMeeting = false;
    const ids = [...this.#unmet];
    this.#unmet.clear();
    for (const id of ids) {
      const question = this.#open.get(id);
      if (question !== undefined) question.hasMet = true;
      this.#check(id);
    }
  }

  #check(id: number): void {
    const question = this.#open.get(id);
    if (question?.hasMet === true && question.awaited.size === 0) this.#end(id, undefined);
  }

  #expire(id: number): void {
    const servers = [...(this.#open.get(id)?.awaited.keys() ?? [])];
    // Programs compare the words of socket.io's own adapters.
    const words =
      servers.length > 0
        ? `timeout reached: missing ${servers.length} responses`
        : "timeout reached: the other servers are not known yet; await node.ready() first";
    this.#end(id, new HearsayError("ERR_TIMEOUT", words, { received: servers }));
  }

  #end(id: number, error: Error | undefined): void {
    const question = this.#open.get(id);
    this.#open.delete(id);
    this.#unmet.delete(id);
    question?.cancel();
    question?.asker.end(error, question.count);
  }
}
