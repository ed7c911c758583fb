/** One `Requests` named "self". The test plays the application, the sessions and the peers. */
import type { Effect } from "../../../../core/composition/test/outputs.ts";
import { Scripted } from "../../../../core/composition/test/scripted.ts";
import type { RequestsConfig } from "../config.ts";
import type { RequestCommand, RequestsEvent } from "../events.ts";
import { Requests } from "../requests.ts";
import { GREETING } from "../wire.ts";
import type { RequestMessage, RequestsMessage } from "../wire.ts";

export const VALUE = { payload: Uint8Array.of(7), isJson: true };
const REQUEST = {
  type: "request",
  handler: "job",
  key: undefined,
  isStream: false,
  isRetry: false,
  ...VALUE,
} as const;

export class ScriptedRequests extends Scripted<Requests, RequestsEvent> {
  readonly #repliesToGreetings: boolean;

  /**
   * The members are "a" to "h", and "old", which does not support requests. By default, they reply
   * to a greeting within the same step, and the effects omit the greeting.
   */
  constructor(config: Partial<RequestsConfig> = {}, { repliesToGreetings = true } = {}) {
    super((peers) => new Requests({ name: "self", peers, config }));
    this.#repliesToGreetings = repliesToGreetings;
    this.up(..."abcdefgh", "old");
  }

  /** The changes to whether the session must notice the loss of its peer. */
  get expectations(): boolean[] {
    return this.effectsOf("expect").map(({ isExpected }) => isExpected);
  }

  /** The members that were asked whether they have a handler. */
  get questioned(): string[] {
    return this.sent().flatMap((post) => ("isQuestion" in post && post.isQuestion ? post.to : []));
  }

  request(id: number, more: Partial<RequestCommand> = {}): this {
    return this.command({ ...REQUEST, id, to: "a", timeoutMs: 1000, ...more });
  }

  requestedBy(name: string, id: number, more: Partial<RequestMessage> = {}): this {
    return this.receive(name, { ...REQUEST, id, ...more });
  }

  answeredBy(name: string, id: number): this {
    return this.receive(name, { type: "answer", id, ...VALUE });
  }

  refusedBy(name: string, id: number, code: string, hasRun = false): this {
    return this.receive(name, { type: "refusal", id, code, words: "refused", hasRun });
  }

  /** The member replies to this node's greeting. */
  greetedBy(name: string): this {
    return this.refusedBy(name, GREETING.id, "ERR_NO_HANDLER");
  }

  recalled(name: string, ticket: number, wasSent: boolean): this {
    return this.session("recalled", name, { ticket, wasSent });
  }

  protected override record(effect: Effect<RequestsMessage>): void {
    const isGreeting = effect.type === "post" && effect.message === GREETING;
    if (isGreeting && this.#repliesToGreetings) this.greetedBy(this.nameOf(effect.peer));
    else super.record(effect);
  }
}
