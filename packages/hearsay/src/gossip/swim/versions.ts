/**
 * A member's version vector lists the versions that it supports, both of memberlist's protocol and
 * of the application protocol on top, such as Serf's.
 *
 *     01 05 02 │ 02 05 04      minimum, maximum and current version: memberlist │ application
 *
 * hearsay sends the vector of a Serf agent, so that no peer considers it outdated. It uses Serf's
 * version 4 rather than 5, because agents up to 0.8.0 do not know version 5 and would refuse the
 * node. A peer's features depend on its maximum version, not on its current version.
 * @see docs/wire/memberlist.md, protocol versions
 * @module
 */
import { checkInteger } from "../../core/kernel/index.ts";
import { VERSION_BYTES } from "./wire.ts";

/**
 * The default vector: memberlist's `ProtocolVersionMin`, `ProtocolVersionMax` and
 * `ProtocolVersion2Compatible`, followed by Serf's minimum, maximum and default versions.
 */
export const OWN_VERSIONS: Uint8Array = /* @__PURE__ */ Uint8Array.of(1, 5, 2, 2, 5, 4);

/**
 * The versions of an application's own protocol on top of memberlist, like memberlist's
 * `DelegateProtocolMin`, `DelegateProtocolMax` and `DelegateProtocolVersion`. Two clusters cannot
 * join if their ranges do not overlap.
 */
export interface ApplicationVersions {
  readonly least: number;
  readonly most: number;
  readonly current: number;
}

/** Returns whether the application protocol on top of memberlist is Serf's. */
export function areSerfs(application: ApplicationVersions | undefined): boolean {
  const [, , , min, max] = OWN_VERSIONS;
  return application === undefined || (application.least === min && application.most === max);
}

/** The latest version of memberlist's protocol: its `ProtocolVersionMax`. */
export const LATEST_PROTOCOL = 5;

/**
 * Returns the version vector of a node whose application has these versions. The default is the
 * vector of a Serf agent.
 * @param protocol the highest version of memberlist's protocol to announce
 */
export function ownVersions(
  application: ApplicationVersions | undefined,
  protocol: number = LATEST_PROTOCOL,
): Uint8Array {
  checkInteger("protocol", protocol, 1, LATEST_PROTOCOL);
  if (protocol < LATEST_PROTOCOL) {
    const [min = 1, , current = 1] = OWN_VERSIONS;
    const own = ownVersions(application).subarray(APPLICATION);
    return Uint8Array.of(min, protocol, Math.min(current, protocol), ...own);
  }
  if (application === undefined) return OWN_VERSIONS;
  const { least, most, current } = application;
  checkInteger("applicationVersions.least", least, 0, 255);
  checkInteger("applicationVersions.most", most, least, 255);
  checkInteger("applicationVersions.current", current, least, most);
  return Uint8Array.of(...OWN_VERSIONS.subarray(0, APPLICATION), least, most, current);
}

/** The index of each version in the vector. */
const MIN = 0;
const MAX = 1;
const CURRENT = 2;
/** The offset of the application's versions in the vector. */
const APPLICATION = 3;

// The protocol versions that introduced these features; memberlist compares `PMax` with them.
const KNOWS_TCP_PINGS = 3;
const KNOWS_NACKS = 4;
const KNOWS_CHECKSUMS = 5;

/**
 * Whether a member with these versions can be accepted. If the vector is missing or contains zeros,
 * every peer that learns of the member would refuse all further state exchanges.
 */
export function areValidVersions(versions: Uint8Array): boolean {
  const min = versions[MIN];
  const max = versions[MAX];
  if (min === undefined || max === undefined || versions.length !== VERSION_BYTES) return false;
  return min > 0 && max > 0 && min <= max;
}

/** Returns `OWN_VERSIONS` for an equal vector, so that rows share one array. */
export function sharedVersions(versions: Uint8Array): Uint8Array {
  return equalBytes(versions, OWN_VERSIONS) ? OWN_VERSIONS : versions;
}

/** Whether a member with these versions answers pings on streams. */
export function knowsTcpPings(versions: Uint8Array): boolean {
  return (versions[MAX] ?? 0) >= KNOWS_TCP_PINGS;
}

/** Whether a relay with these versions sends nacks. */
export function knowsNacks(versions: Uint8Array): boolean {
  return (versions[MAX] ?? 0) >= KNOWS_NACKS;
}

/** Whether packets to a peer with these versions may carry a checksum. */
export function knowsChecksums(versions: Uint8Array): boolean {
  return (versions[MAX] ?? 0) >= KNOWS_CHECKSUMS;
}

/** The fields of a member that the version check needs. */
export interface VersionedMember {
  readonly name: string;
  readonly isAlive: boolean;
  readonly versions: Uint8Array;
}

/**
 * Returns the name of a node whose current version is not supported by all alive nodes, or
 * `undefined` if there is none. A missing vector counts as zeros, as in memberlist.
 */
export function incompatibleNode(nodes: readonly VersionedMember[]): string | undefined {
  for (const first of [0, APPLICATION]) {
    let min = 0;
    let max = 0xff;
    for (const { isAlive, versions } of nodes) {
      if (!isAlive || versions.length === 0) continue;
      min = Math.max(min, versions[first + MIN] ?? 0);
      max = Math.min(max, versions[first + MAX] ?? 0);
    }
    for (const { name, versions } of nodes) {
      const current = versions[first + CURRENT] ?? 0;
      if (current < min || current > max) return name;
    }
  }
  return undefined;
}

/** Whether two byte arrays are equal. `undefined` equals an empty array. */
export function equalBytes(a: Uint8Array | undefined, b: Uint8Array): boolean {
  if (a === undefined || a.length !== b.length) return (a?.length ?? 0) === b.length;
  for (let i = 0; i < b.length; i++) {
    if (a[i] !== b[i]) return false;
  }
  return true;
}
