/** What a `ScriptedNode` has sent, delivered and reported during one step of a test. */
import type { NodeEvent, TenantEffect } from "../../../core/kernel/index.ts";
import type { Delivered, Stamped } from "../../broadcast/publication.ts";
import type { MessagesMissed } from "../losses.ts";
import type { ReliableMessage } from "../wire.ts";

/** An effect with its time, and with the name of its peer if it has one. */
export type Output = Exclude<TenantEffect, { type: "dial" }> & {
  readonly at: number;
  readonly to: string;
};
export type MessageOf<T> = Extract<ReliableMessage, { type: T }>;
export type Sent<T> = MessageOf<T> & Pick<Output, "at" | "to">;

export class Outputs {
  readonly all: readonly Output[];

  constructor(all: readonly Output[]) {
    this.all = all;
  }

  get events(): NodeEvent[] {
    return this.all.flatMap((one) => (one.type === "notify" ? one.event : []));
  }

  get eventTypes(): string[] {
    return this.events.map(({ type }) => type);
  }

  get delivered(): (Delivered & Stamped)[] {
    return this.events.filter((one): one is Delivered => one.type === "delivered");
  }

  /** The messages that the inner protocol was given to spread. */
  get spread(): NodeEvent[] {
    return this.events.filter(({ type }) => type === "spread");
  }

  /** The reported losses, such as "2 of p" or "some of anyone". */
  get missed(): string[] {
    return this.events
      .filter((one): one is MessagesMissed => one.type === "messagesMissed")
      .map(({ origin, count }) => `${count ?? "some"} of ${origin || "anyone"}`);
  }

  get drops(): string[] {
    return this.all.flatMap((one) => (one.type === "drop" ? one.reason : []));
  }

  /** The peers of the effects of one type. */
  peersOf(type: Output["type"]): string[] {
    return this.all.filter((one) => one.type === type).map(({ to }) => to);
  }

  sent<T extends ReliableMessage["type"]>(type: T): Sent<T>[] {
    return this.all.flatMap((one) => {
      if (!("message" in one) || one.message.type !== type) return [];
      return [{ ...(one.message as MessageOf<T>), at: one.at, to: one.to }];
    });
  }

  /** Throws unless exactly one message of this type was sent. */
  only<T extends ReliableMessage["type"]>(type: T): Sent<T> {
    const sent = this.sent(type);
    if (sent.length !== 1) throw new Error(`expected one ${type}, got ${sent.length}`);
    return sent[0] as Sent<T>;
  }

  /** The receivers and times of the messages of one type, such as "a at 2000". */
  schedule(type: ReliableMessage["type"]): string[] {
    return this.sent(type).map(({ to, at }) => `${to} at ${at}`);
  }
}
