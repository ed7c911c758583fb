/**
 * The contract of the directory, which tracks which members have which topics and stores open.
 *
 *     tenant ─ declare ─▶ directory ─ to all members ─▶ their directories ─ changed ─▶ tenants
 *     tenant ◀─ settled ─ directory ◀─ their answers ───┘
 *
 * The directory sends nothing until a tenant on some node needs it.
 * @see docs/protocols/directory.md
 * @module
 */
import type { PeerId } from "./ids.ts";

/**
 * The kind of a name in the directory. Each kind has its own namespace. A node that broadcasts by
 * flooding declares the empty name with the kind `flood`. The kind `idle` marks an open store as
 * empty and unused. With the kind `ring`, a member works on the keys of that ring.
 */
export type DirectoryKind = "topic" | "store" | "flood" | "durable" | "idle" | "ring";

/** The zones and ring positions of members, relative to this node. */
export interface MemberPlaces {
  /** The zone of this node, or an empty string. */
  readonly zone: string;
  zoneOf(peer: PeerId): string;
  /** How far the member is ahead of this node on the ring of hashed names. */
  distanceTo(peer: PeerId): number;
  /** Whether the member counts as degraded now. */
  isDegraded?(peer: PeerId): boolean;
}

/** What tenants can read of the directory. */
export interface DirectoryView extends MemberPlaces {
  /** Whether any other live member has a directory. */
  readonly hasOthers: boolean;
  /** The other live members that have a directory, including suspects. */
  readonly members: Iterable<PeerId>;
  /**
   * Whether this node has asked all members for their open names, and has received the answers. The
   * node asks at `wake` or `declare`.
   */
  readonly isComplete: boolean;
  /** The live members that did not answer this node. They may have any name open. */
  readonly unheard: readonly PeerId[];
  /** The other live members that have this name open. The returned list is never modified. */
  membersWith(kind: DirectoryKind, name: string): readonly PeerId[];
  /** Whether this node has the name open. */
  hasDeclared?(kind: DirectoryKind, name: string): boolean;
  /** The names that other live members have open. */
  names(kind: DirectoryKind): Iterable<string>;
  /** The live member with this name, if it has a directory. */
  member(name: string): PeerId | undefined;
  /**
   * Whether this node and all responsive members have exchanged their declarations of the name. It
   * becomes false again when a node that was alone finds other nodes.
   */
  isSettled(kind: DirectoryKind, name: string): boolean;
}

/** The inputs of `handleDirectory`. A tenant ignores the inputs that are not meant for it. */
export type DirectoryInput =
  /** For the directory: this node has opened or closed a name. */
  | {
      readonly type: "declare";
      readonly kind: DirectoryKind;
      readonly name: string;
      readonly isOpen: boolean;
    }
  /**
   * For the directory: a tenant needs the open names of all members, but declares no name itself.
   */
  | { readonly type: "wake" }
  /**
   * A member has opened or closed names, or has joined or left with those names open. A restart or
   * a reopened name is reported again. `membersWith` already includes the change.
   */
  | {
      readonly type: "changed";
      readonly kind: DirectoryKind;
      readonly peer: PeerId;
      readonly names: readonly string[];
      readonly isOpen: boolean;
      /** The member was declared dead. If it is only partitioned, it still has the names open. */
      readonly hasFailed?: boolean;
      /** If the member was declared dead, those of its stores that it had declared `idle`. */
      readonly idle?: readonly string[];
    }
  /** `isSettled` may have become true. If `isFirst` is set, `isComplete` has become true. */
  | { readonly type: "settled"; readonly isFirst: boolean }
  /** A different process now has this member's name. */
  | { readonly type: "restarted"; readonly peer: PeerId }
  /** The zone of a member, or of this node, has changed. */
  | { readonly type: "zonesChanged" };
