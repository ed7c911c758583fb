/** A list of a scripted machine's effects, with the queries that tests need. */
import type { DirectoryInput, Message, NodeEvent, TenantEffect } from "../../kernel/index.ts";

export type Effect<M extends Message = Message> =
  | TenantEffect<M>
  | { readonly type: "signalDirectory"; readonly input: DirectoryInput }
  /** A call on a part that the test plays, such as a store. */
  | { readonly type: "note" };

/** These fields are not enumerable, so that `toEqual` need not state them. */
interface Annotation<Name> {
  readonly at: number;
  /** The name of the effect's peer, or else its address. */
  readonly to: Name;
  /** Is empty for an effect that the lines omit. */
  readonly line: string;
  /** The type of the message or event, or else of the effect. */
  readonly kind: string;
}

export type Output<M extends Message = Message, Name = string> = Effect<M> & Annotation<Name>;
export type Sent<M extends Message, T = M["type"], Name = string> = M & {
  readonly type: T;
  readonly to: Name;
  readonly at: number;
};

export function withHidden<T extends object, U extends object>(value: T, fields: U): T & U {
  for (const [key, field] of Object.entries(fields)) {
    Object.defineProperty(value, key, { value: field });
  }
  return value as T & U;
}

export class Outputs<M extends Message = Message, E extends NodeEvent = NodeEvent, Name = string> {
  effects: Output<M, Name>[];

  constructor(effects: Output<M, Name>[] = []) {
    this.effects = effects;
  }

  /** The effects as text, such as `b: prune` for a message, or `drop tooLarge`. */
  get lines(): string[] {
    return this.effects.flatMap(({ line }) => line || []);
  }

  /** Like `lines`, with times: `b: prune at 200`. */
  get timedLines(): string[] {
    return this.effects.flatMap(({ line, at }) => (line ? `${line} at ${at}` : []));
  }

  get messages(): M[] {
    return this.effects.flatMap((effect) => ("message" in effect ? [effect.message] : []));
  }

  get events(): E[] {
    return this.effectsOf("notify").map(({ event }) => event as E);
  }

  get drops(): string[] {
    return this.effectsOf("drop").map(({ reason }) => reason);
  }

  effectsOf<T extends Effect["type"]>(type: T): (Output<M, Name> & { type: T })[] {
    return this.effects.filter((effect) => effect.type === type) as never;
  }

  eventsOf<T extends E["type"]>(type: T): (E & { type: T })[] {
    return this.events.filter((event) => event.type === type) as never;
  }

  /** The peers of the effects of one type, such as `link`. */
  peersOf(type: Effect["type"]): Name[] {
    return this.effects.filter((effect) => effect.type === type).map(({ to }) => to);
  }

  /** The messages of one type, or all messages, each with its receiver and its time. */
  sent<T extends M["type"] = M["type"]>(type?: T): Sent<M, T, Name>[] {
    return this.effects.flatMap((effect) => {
      if (!("message" in effect) || (type !== undefined && effect.message.type !== type)) return [];
      return [withHidden({ ...effect.message, to: effect.to }, { at: effect.at }) as never];
    });
  }

  /** Throws unless exactly one message of this type was sent. */
  only<T extends M["type"]>(type: T): Sent<M, T, Name> {
    const sent = this.sent(type);
    if (sent.length !== 1) throw new Error(`expected one ${type}, got ${sent.length}`);
    return sent[0]!;
  }

  /** The receivers and times of the messages of one type, such as `a at 2000`. */
  schedule(type: M["type"]): string[] {
    return this.sent(type).map(({ to, at }) => `${to} at ${at}`);
  }
}
