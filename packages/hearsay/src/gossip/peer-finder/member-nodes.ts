/**
 * Detects a join between a gossip node and a node with a member list. Such a join cannot succeed,
 * so the joining node must be able to report the reason.
 *
 *     the other node joins   its state ──▶           ◀── memberlist's error message
 *     this node joins        memberlist's ping ──▶   ◀── an ack
 *
 * Only a node with a member list answers the ping with an ack.
 * @module
 */
import { memberlistMessage, named, text, TYPE_BYTE, uint32 } from "../../core/codec/index.ts";
import { encode, GOSSIP_SEED, NEVER } from "../../core/kernel/index.ts";
import type { ExchangeId, Instant, Message, Rng, Tenant } from "../../core/kernel/index.ts";
import type { TenantEffects, TenantInput, TenantWire } from "../../core/kernel/index.ts";
import type { InquireCommand, Inquired } from "./wire.ts";

const PING = /* @__PURE__ */ memberlistMessage<{ type: "ping"; seq: number }>(
  TYPE_BYTE.ping,
  "ping",
  {
    seq: named("SeqNo", uint32()),
  },
);

const ERROR = /* @__PURE__ */ memberlistMessage<{ type: "err"; error: string }>(
  TYPE_BYTE.err,
  "err",
  {
    error: named("Error", text(0xff)),
  },
);

export class MemberNodes implements Tenant<Message, InquireCommand> {
  readonly name = "memberNodes";
  readonly wire: TenantWire;
  readonly deadline: Instant = NEVER;

  /** @param own the application's protocols, one of which may answer joins itself */
  constructor(own: readonly Tenant[]) {
    const isAnswered = own.some(({ wire }) => wire.streams?.includes(TYPE_BYTE.pushPull));
    this.wire = { messages: [], streams: isAnswered ? [] : [TYPE_BYTE.pushPull] };
  }

  handle(
    input: TenantInput<Message, InquireCommand>,
    _now: Instant,
    _rng: Rng,
    effects: TenantEffects,
  ): void {
    switch (input.type) {
      case "accepted":
        effects.write(input.exchange, encode(ERROR, { type: "err", error: GOSSIP_SEED }));
        return effects.finish(input.exchange);
      case "command": {
        const exchange = input.command.id as ExchangeId;
        effects.dial(exchange, input.command.to);
        return effects.write(exchange, encode(PING, { type: "ping", seq: 1 }));
      }
      case "chunk":
        return end(
          input.exchange,
          input.bytes[0] === TYPE_BYTE.ack ? "memberNode" : "malformed",
          effects,
        );
      case "ended":
        return end(input.exchange, "reset", effects);
      case "failed":
        return end(input.exchange, input.reason, effects);
      default:
    }
  }
}

/** Ends an exchange that this node has dialed. */
function end(id: ExchangeId, result: Inquired["result"], effects: TenantEffects): void {
  if (id < 0) return;
  effects.abort(id);
  effects.notify({ type: "inquired", id, result } satisfies Inquired);
}
