/**
 * The commands and events of `PeerFinder`, and the context that its components receive with each
 * input.
 * @module
 */
import type { Address, Instant, Rng, TenantEffects } from "../../core/kernel/index.ts";
import type { Contact, PeerEntry } from "../overlay/index.ts";
import type { InquireCommand, InquiryReply } from "./wire.ts";

export interface SeedFailure {
  readonly address: string;
  readonly reason: string;
}

export interface SeedPage {
  /** The addresses that were found. The field is absent if the lookup has failed. */
  readonly addresses?: readonly Address[];
  readonly unresolved: readonly SeedFailure[];
  /** The cursor of the next page. */
  readonly next?: string | undefined;
}

export type FinderCommand =
  | InquireCommand
  /** The answer to `lookUp`. */
  | ({ readonly type: "listed" } & SeedPage)
  /**
   * Contacts the addresses, and adds those that answer to the seeds. The event `joinEnded` follows.
   */
  | { readonly type: "join"; readonly id: number; readonly addresses: readonly Address[] }
  /** A call of `join()` has begun or ended. */
  | { readonly type: "joining"; readonly change: 1 | -1 }
  /** The overlay has found a different process at a contact's address. */
  | { readonly type: "replaced"; readonly address: Address }
  /** The view or the state of a hand-over has changed. */
  | { readonly type: "review" }
  /** The node is closing, and starts to hand over its maps and messages. */
  | { readonly type: "close" }
  /**
   * The hand-overs have ended, so the node can announce its departure. The event `left` follows.
   */
  | { readonly type: "leave" };

/** Events are wrapped, because the application's own protocols can emit the same types. */
export interface FinderEvent {
  readonly type: "hearsay.finder";
  readonly event:
    | { readonly type: "ready" }
    | { readonly type: "left" }
    /**
     * Another machine has changed the known peers. The host must answer with the command `review`.
     */
    | { readonly type: "changed" }
    | { readonly type: "lookUp"; readonly from: string | undefined }
    | { readonly type: "contacts"; readonly contacts: readonly Contact[] }
    /** The overlay must probe these addresses, and pass the replies to `KnownPeers`. */
    | { readonly type: "rollCall"; readonly addresses: readonly Address[] }
    /** A closing node has handed over these peers. */
    | { readonly type: "introduced"; readonly peers: readonly PeerEntry[] }
    | {
        readonly type: "answered";
        readonly seed: Address;
        readonly reply: InquiryReply;
        readonly askedAt: Instant;
      }
    | {
        readonly type: "unanswered";
        readonly failed: readonly SeedFailure[];
        readonly retryMs: number;
      }
    | {
        readonly type: "joinEnded";
        readonly id: number;
        readonly contacted: readonly Address[];
        readonly failed: readonly SeedFailure[];
      };
}

export interface FinderContext {
  readonly now: Instant;
  readonly rng: Rng;
  readonly effects: TenantEffects;
}

export function notify(
  { effects }: { readonly effects: Pick<TenantEffects, "notify"> },
  event: FinderEvent["event"],
): void {
  effects.notify<FinderEvent>({ type: "hearsay.finder", event });
}
