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

/** Why a state was refused, or an exchange has failed. */
export interface ExchangeFailure {
  readonly reason: JoinFailure;
  readonly detail?: string;
}

/** The members that this node knows. */
export interface KnownMembers {
  /** Whether all known members have the most usual versions. */
  readonly areAlike: boolean;
  all(): Iterable<Member>;
}

/** The first rule that `rows` violate when combined with the known members, or `undefined`. */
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
    // Rows that were never encoded come from a table, which has each member once.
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
 * Fails if every member in `rows` that has a cluster name has a name other than `ours`. Members
 * without a name fit any cluster, so a name can be introduced node by node.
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
 * A failure if `rows` lack the member for which a periodic exchange is meant. Addresses are reused,
 * and that must not merge two clusters.
 * @param meant `undefined` if the dialed member has been forgotten meanwhile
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
 * A failure if the node that has answered a join has left, and knows no live member but the
 * joining node `self`. Otherwise `self` would take itself for the first node of its cluster.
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

/** One member for each set of versions. Nearly all members have the same. */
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

/** A unit of UTF-16 is three bytes of UTF-8 at most. */
function isLonger(name: string, bytes: number): boolean {
  return 3 * name.length > bytes && utf8Size(name) > bytes;
}

function malformed(detail: string): ExchangeFailure {
  return { reason: "malformed", detail };
}
