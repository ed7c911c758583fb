/**
 * Resolves a name conflict between two nodes: the query `_serf_conflict` asks every member which
 * address it has for the name.
 *
 *     06 · member        the member, as the responder sees it
 *     06 · nil           the responder does not know the name
 *
 * A Serf agent sends this query when another node claims its name, and exits if the majority
 * reports the other node's address.
 * @module
 */
import {
  bytes,
  int,
  named,
  optional,
  struct,
  text,
  textMap,
  uint16,
  uint8,
} from "../../../core/codec/index.ts";
import type { Field } from "../../../core/codec/index.ts";
import { formatAddress, MAX_NAME_BYTES } from "../../../core/kernel/index.ts";
import type { Address } from "../../../core/kernel/index.ts";
import type { MemberDescription } from "./intents.ts";
import { decodeTyped, encodeTyped, SERF_TYPE } from "./wire.ts";

/** The values of Serf's `MemberStatus`, which has no separate state for suspect members. */
const STATUS = { alive: 1, suspect: 1, left: 3, dead: 4 } as const;

interface ConflictAnswer {
  readonly name: string;
  readonly addr: Uint8Array | undefined;
  readonly port: number;
  readonly tags: ReadonlyMap<string, string>;
  readonly status: number;
  readonly protocolMin: number;
  readonly protocolMax: number;
  readonly protocolCur: number;
  readonly delegateMin: number;
  readonly delegateMax: number;
  readonly delegateCur: number;
}

const CONFLICT_ANSWER: Field<ConflictAnswer | undefined> = optional(
  struct<ConflictAnswer>({
    name: named("Name", text(MAX_NAME_BYTES)),
    addr: named("Addr", bytes(16)),
    port: named("Port", uint16()),
    tags: named("Tags", textMap(2048, 2048)),
    status: named("Status", int()),
    protocolMin: named("ProtocolMin", uint8()),
    protocolMax: named("ProtocolMax", uint8()),
    protocolCur: named("ProtocolCur", uint8()),
    delegateMin: named("DelegateMin", uint8()),
    delegateMax: named("DelegateMax", uint8()),
    delegateCur: named("DelegateCur", uint8()),
  }),
);

/** Encodes the payload of a response to the conflict query. */
export function encodeConflictAnswer(member: MemberDescription | undefined): Uint8Array {
  return encodeTyped(SERF_TYPE.conflictAnswer, CONFLICT_ANSWER, member && answerOf(member));
}

/**
 * Returns the address in a response, or `undefined` if the responder knows no address or the
 * response cannot be decoded.
 */
export function decodeConflictAnswer(payload: Uint8Array): Address | undefined {
  const { addr, port = 0 } = decodeTyped(SERF_TYPE.conflictAnswer, CONFLICT_ANSWER, payload) ?? {};
  return addr && formatAddress(addr, port);
}

function answerOf({ name, addr, port, tags, state, versions }: MemberDescription): ConflictAnswer {
  const [protocolMin = 0, protocolMax = 0, protocolCur = 0] = versions;
  const [, , , delegateMin = 0, delegateMax = 0, delegateCur = 0] = versions;
  const protocol = { protocolMin, protocolMax, protocolCur };
  const delegate = { delegateMin, delegateMax, delegateCur };
  return { name, addr, port, tags, status: STATUS[state], ...protocol, ...delegate };
}
