/**
 * Validates a received state before any row is merged, so that a state is merged completely or not
 * at all.
 * @module
 */
import { utf8Size } from "../../../core/codec/index.ts";
import { addressPort, formatAddress } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { JoinFailure } from "../events.ts";
import type { Member } from "../members/member.ts";
import { clusterIn } from "../tags.ts";
import { equalBytes, incompatibleNode, OWN_VERSIONS } from "../versions.ts";
import type { VersionedMember } from "../versions.ts";
import { NODE_STATE } from "../wire.ts";
import type { PushNodeState } from "../wire.ts";
import { TableRow } from "./state-stream.ts";

/** The reason why a state was refused or an exchange has failed. */
export interface ExchangeFailure {
  readonly reason: JoinFailure;
  readonly detail?: string;
}

/** The members that this node knows. */
export interface KnownMembers {
  /** Whether all known members have the usual protocol versions (`OWN_VERSIONS`). */
  readonly areAlike: boolean;
  all(): Iterable<Member>;
}

/**
 * Returns the first rule that `rows` violate when combined with the known members, or `undefined`.
 */
export function checkState(
  rows: readonly PushNodeState[],
  known: KnownMembers,
  config: Pick<MembershipConfig, "maxNameBytes">,
): ExchangeFailure | undefined {
  const names = new Set<string>();
  let areAlike = known.areAlike;
  for (const row of rows) {
    const { name, state, versions } = row;
    areAlike &&= versions === OWN_VERSIONS || equalBytes(versions, OWN_VERSIONS);
    if (name === "" || isLonger(name, config.maxNameBytes)) {
      return malformed(`a member's name is empty or longer than ${config.maxNameBytes} bytes`);
    }
    // A row that was never encoded comes from a member table, so it cannot be a duplicate.
    if (row instanceof TableRow) continue;
    if (names.has(name)) return malformed(`two rows for ${name}`);
    if (state > NODE_STATE.left) return malformed(`${name} in an unknown state (${state})`);
    names.add(name);
  }
  if (areAlike) return undefined;
  const incompatible = incompatibleNode(distinctVersions(rows, known.all()));
  if (incompatible === undefined) return undefined;
  return {
    reason: "incompatible",
    detail: `${incompatible} has a protocol version that not all members support`,
  };
}

/**
 * Returns a failure if some alive members in `rows` have a cluster name, but none has the name
 * `ours`. Members without a cluster name are accepted in any cluster, so that a name can be
 * introduced node by node.
 */
export function checkCluster(
  rows: readonly PushNodeState[],
  ours: string | undefined,
): ExchangeFailure | undefined {
  if (ours === undefined) return undefined;
  let theirs: string | undefined;
  for (const { meta, state } of rows) {
    if (state !== NODE_STATE.alive) continue;
    const cluster = clusterIn(meta);
    if (cluster === ours) return undefined;
    theirs ??= cluster;
  }
  if (theirs === undefined) return undefined;
  const detail = `the clusters are ${JSON.stringify(ours)} and ${JSON.stringify(theirs)}`;
  return { reason: "otherCluster", detail };
}

/**
 * Returns a failure if `rows` lack the member that a periodic exchange was meant to reach. The
 * member's address may have been reused, which must not merge two clusters.
 * @param meant The dialed member, or `undefined` if it has been forgotten in the meantime.
 */
export function checkAddressee(
  rows: readonly PushNodeState[],
  meant: Member | undefined,
): ExchangeFailure | undefined {
  if (meant === undefined) return undefined;
  const { name, address } = meant;
  const isListed = rows.some((row) => {
    return (
      row.name === name && formatAddress(row.addr, row.port || addressPort(address)) === address
    );
  });
  return isListed ? undefined : { reason: "otherCluster" };
}

/**
 * Returns a failure if the node that answered a join has left and knows no live member except the
 * joining node `self`. Otherwise `self` would conclude that it is the first node of its cluster.
 */
export function checkLeft(
  rows: readonly PushNodeState[],
  self: string,
): ExchangeFailure | undefined {
  let hasLeft = false;
  for (const { name, state } of rows) {
    if (name === self) continue;
    if (state === NODE_STATE.alive || state === NODE_STATE.suspect) return undefined;
    hasLeft = true;
  }
  return hasLeft ? { reason: "left" } : undefined;
}

/**
 * Returns one member for each distinct set of versions. Nearly all members have the same versions.
 */
function distinctVersions(
  rows: readonly PushNodeState[],
  known: Iterable<Member>,
): readonly VersionedMember[] {
  const found: VersionedMember[] = [];
  for (const { name, state, versions } of rows) {
    addDistinct(name, state === NODE_STATE.alive, versions, found);
  }
  for (const { name, state, versions } of known)
    addDistinct(name, state === "alive", versions, found);
  return found;
}

function addDistinct(
  name: string,
  isAlive: boolean,
  versions: Uint8Array,
  found: VersionedMember[],
): void {
  for (const other of found) {
    const isSame = other.versions === versions || equalBytes(other.versions, versions);
    if (isSame && other.isAlive === isAlive) return;
  }
  found.push({ name, isAlive, versions });
}

/** One UTF-16 code unit takes at most three bytes in UTF-8, so short names need not be measured. */
function isLonger(name: string, bytes: number): boolean {
  return 3 * name.length > bytes && utf8Size(name) > bytes;
}

function malformed(detail: string): ExchangeFailure {
  return { reason: "malformed", detail };
}
