/**
 * Member lists for Serf's RPC protocol. They are filtered and encoded one member at a time.
 * @module
 */
import { Encoder } from "@msgpack/msgpack";
import type { HearsayNode, MemberView } from "hearsay";
import { addressBytes, addressPort } from "hearsay/internal";
import { checkPatterns, compileInSteps, wholePattern } from "./match-pattern.ts";
import { partsOf } from "./pattern-cost.ts";
import type { RpcCall } from "./rpc-call.ts";
import { SerialQueue } from "./serial-queue.ts";
import { nextTurn } from "../turns.ts";

/**
 * The regular expressions that members must match. An empty expression for the status or the name
 * matches every member.
 */
export interface MemberFilter {
  readonly Tags: ReadonlyMap<string, string>;
  readonly Status: string;
  readonly Name: string;
}

type Condition = readonly [pattern: string, textOf: (member: MemberView) => string];

const STATUS = { alive: "alive", suspect: "alive", dead: "failed", left: "left" } as const;

/**
 * A filter with more parts than this can take seconds in a large cluster, so it uses a separate
 * queue and does not delay other requests. Handwritten filters have fewer parts.
 */
const USUAL_PARTS = 64;

const usual = new SerialQueue();
const costly = new SerialQueue();

const encoder = new Encoder();

/**
 * Returns `{ Members }`, encoded as msgpack.
 * @throws HearsayError `ERR_OPTION` for expressions that are invalid or too costly
 */
export function listMembers(
  { client, host: { node } }: RpcCall<unknown>,
  filter?: MemberFilter,
): Promise<Uint8Array> {
  const conditions = filter === undefined ? [] : conditionsOf(filter, node);
  const patterns = conditions.map(([pattern]) => pattern);
  checkPatterns(patterns);
  const parts = patterns.reduce((sum, pattern) => sum + partsOf(pattern), 0);
  return (parts > USUAL_PARTS ? costly : usual).run(async () => {
    let members = client.isGone ? [] : node.members({ gone: true });
    for (const [pattern, textOf] of conditions) {
      const matches = await compileInSteps(pattern);
      const chosen: MemberView[] = [];
      for (const member of members) {
        await nextTurn();
        if (!client.isGone && matches(textOf(member))) chosen.push(member);
      }
      members = chosen;
    }
    return encodeMembers({}, members, node);
  });
}

/** Returns `{ ...fields, Members }`, encoded as msgpack. */
export async function encodeMembers(
  fields: object,
  members: readonly MemberView[],
  node: HearsayNode,
): Promise<Uint8Array> {
  // The last byte encodes the empty list. Replace it with an array header that can hold any length.
  const start = encoder.encode({ ...fields, Members: [] }).subarray(0, -1);
  const header = Buffer.of(0xdd, 0, 0, 0, 0);
  header.writeUInt32BE(members.length, 1);
  const parts = [start, header];
  for (const member of members) {
    await nextTurn();
    parts.push(encoder.encode(recordOf(member, node)));
  }
  return Buffer.concat(parts);
}

function conditionsOf({ Tags, Status, Name }: MemberFilter, node: HearsayNode): Condition[] {
  const conditions: Condition[] = [];
  if (Status !== "") conditions.push([wholePattern(Status), (member) => statusOf(member, node)]);
  if (Name !== "") conditions.push([wholePattern(Name), ({ name }) => name]);
  for (const [tag, pattern] of Tags) {
    conditions.push([wholePattern(pattern), ({ tags }) => tags.get(tag) ?? ""]);
  }
  return conditions;
}

function statusOf({ name, state }: MemberView, node: HearsayNode): string {
  return STATUS[state] === "alive" && node.serf.isLeaving(name) ? "leaving" : STATUS[state];
}

function recordOf(member: MemberView, node: HearsayNode): object {
  const { name, address, tags, versions } = member;
  const [ProtocolMin, ProtocolMax, ProtocolCur, DelegateMin, DelegateMax, DelegateCur] = versions;
  return {
    Name: name,
    Addr: addressBytes(address),
    Port: addressPort(address),
    Tags: Object.fromEntries(tags),
    Status: statusOf(member, node),
    ProtocolMin,
    ProtocolMax,
    ProtocolCur,
    DelegateMin,
    DelegateMax,
    DelegateCur,
  };
}
