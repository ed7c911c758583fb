/**
 * Checks the effects of a tenant against the contract.
 * @module
 */
import {
  assertNever,
  DecodeError,
  encode,
  NO_PEER,
} from "../../../hearsay/src/core/kernel/index.ts";
import type {
  ExchangeId,
  Message,
  MessageType,
  PeerId,
  Peers,
  SessionEffects,
  TenantEffect,
  TenantWire,
} from "../../../hearsay/src/core/kernel/index.ts";
import { writePlain } from "../../../hearsay/src/core/recording/index.ts";
import { Diagnosis, messageOf } from "./diagnosis.ts";
import { freeze, isSame } from "./plain-values.ts";
import type { TenantTrial } from "./tenant-trial.ts";

const NEED_A_PEER = new Set(["send", "sendLinked", "post", "link", "awaitLink", "gossip"]);

export class EffectsCheck {
  readonly #wire: TenantWire;
  readonly #peers: Peers;
  readonly #trial: TenantTrial;
  /** The exchange ids with which the tenant has dialed streams. */
  readonly dialed: Set<ExchangeId> = new Set<ExchangeId>();

  constructor(wire: TenantWire, peers: Peers, trial: TenantTrial) {
    this.#wire = wire;
    this.#peers = peers;
    this.#trial = trial;
  }

  /**
   * Returns whether a node can perform the effect.
   * @param isLate whether a late timeout caused the effect
   */
  check(effect: TenantEffect, isLate: boolean): boolean {
    const needsPeer = "peer" in effect && NEED_A_PEER.has(effect.type);
    if (needsPeer && !this.#checkPeer(effect.peer, effect.type)) return false;
    switch (effect.type) {
      case "send":
        this.#checkAudience(effect.peer);
        this.#checkDatagram(effect.message);
        if (effect.second !== undefined) this.#checkDatagram(effect.second);
        break;
      case "sendTo":
      case "offer":
        this.#checkDatagram(effect.message);
        break;
      case "sendLinked":
      case "post":
        this.#checkMessage(effect.message);
        break;
      case "link":
        this.#checkAudience(effect.peer);
        break;
      case "dial":
        this.#checkDial(effect.exchange);
        break;
      case "signal":
        if (isLate && effect.signal.type.endsWith("Down")) this.#blame(effect);
        break;
      case "notify":
        if (isLate && this.#trial.options.blames(effect.event)) this.#blame(effect);
        break;
      default:
    }
    return true;
  }

  #blame(effect: TenantEffect): void {
    this.#trial.breach("lateTimeout", `a late timeout caused ${writePlain(effect)}`);
  }

  #checkPeer(peer: PeerId, verb: string): boolean {
    if (typeof peer !== "number") {
      throw new Diagnosis(
        `${verb} to ${String(peer)}, which is not a PeerId`,
        "`sample` returns an array, which can be empty; for an address, use `sendTo`",
      );
    }
    if (this.#peers.has(peer)) return true;
    if (peer === NO_PEER) this.#trial.breach("unknownPeers", `${verb} to NO_PEER`);
    else this.#trial.breach("peers", `${verb} to peer ${peer}, which no longer exists`);
    return false;
  }

  #checkAudience(peer: PeerId): void {
    const { bystander } = this.#trial.options;
    if (this.#peers.nameOf(peer) !== bystander) return;
    const what = `contacts ${bystander}, which does not run the protocol: see Peers.understands`;
    this.#trial.breach("audience", what);
  }

  #checkDatagram(message: Message): void {
    this.#checkMessage(message);
    const size = this.#typeOf(message)?.sizeOf(message) ?? 0;
    const { datagramBytes } = this.#trial.options;
    if (size <= datagramBytes) return;
    const what = `${message.type} has ${size} bytes, and a datagram has room for ${datagramBytes}`;
    this.#trial.breach("datagramSize", what);
  }

  #typeOf({ type }: Message): MessageType | undefined {
    return this.#wire.messages.find((one) => one.type === type);
  }

  #checkMessage(message: Message): void {
    const { freezes, reads } = this.#trial.options;
    if (freezes === true) freeze(message);
    if (reads !== true) return;
    const breach = (what: string): void => {
      this.#trial.breach("messages", `${message.type}: ${what}`);
    };
    const wire = this.#typeOf(message);
    if (wire === undefined) {
      throw new Diagnosis(`${message.type}: is sent, but is not in wire.messages`);
    }
    const { bytes, read } = roundTrip(wire, message);
    const end = wire.encodeInto(message, new Uint8Array(bytes.length), 0);
    if (end !== bytes.length) breach(`sizeOf is ${bytes.length}, and its bytes are ${end}`);
    if (wire.prefix.some((byte, i) => byte !== bytes[i])) breach("does not begin with its prefix");
    if (!isSame(message, read)) {
      breach(`was sent as ${writePlain(message)} and is read as ${writePlain(read)}`);
    }
    this.#trial.sample(wire, bytes);
  }

  #checkDial(exchange: ExchangeId): void {
    if (!(exchange > 0)) this.#trial.breach("exchanges", `dials with the number ${exchange}`);
    if (this.dialed.has(exchange)) {
      this.#trial.breach("exchanges", `dials twice with the number ${exchange}`);
    }
    this.dialed.add(exchange);
  }
}

function roundTrip(wire: MessageType, message: Message): { bytes: Uint8Array; read: Message } {
  try {
    const bytes = encode(wire, message);
    return { bytes, read: wire.decode(bytes, wire.prefix.length, bytes.length) };
  } catch (error) {
    const field =
      error instanceof DecodeError && error.field !== undefined ? `${error.field}: ` : "";
    throw new Diagnosis(
      `${writePlain(message)} cannot be encoded and decoded: ${field}${messageOf(error)}`,
      "a value is missing, has the wrong type, or exceeds the limit of its field",
      { cause: error },
    );
  }
}

/** Passes an effect of the tenant on to its node. */
export function perform(effect: TenantEffect, effects: SessionEffects): void {
  switch (effect.type) {
    case "send":
      return effects.send(effect.peer, effect.message, effect.second);
    case "sendTo":
      return effects.sendTo(effect.address, effect.message, effect.second);
    case "gossip":
      return effects.gossip(effect.peer);
    case "offer":
      return effects.offer(effect.message, effect.transmits, effect.key);
    case "dial":
      return effects.dial(effect.exchange, effect.to);
    case "write":
      return effects.write(effect.exchange, effect.bytes);
    case "finish":
      return effects.finish(effect.exchange);
    case "abort":
      return effects.abort(effect.exchange);
    case "link":
      return effects.link(effect.peer);
    case "sendLinked":
      return effects.sendLinked(effect.peer, effect.message);
    case "awaitLink":
      return effects.awaitLink(effect.peer);
    case "unlink":
      return effects.unlink(effect.peer);
    case "post":
      return effects.post(effect.peer, effect.message, effect.flow, effect.ticket);
    case "recall":
    case "flush":
      return effects[effect.type](effect.peer, effect.ticket);
    case "expect":
      return effects.expect(effect.peer, effect.isExpected);
    case "signal":
      return effects.signal(effect.signal);
    case "notify":
      return effects.notify(effect.event);
    case "drop":
      return effects.drop(effect.reason);
    default:
      return assertNever(effect);
  }
}
