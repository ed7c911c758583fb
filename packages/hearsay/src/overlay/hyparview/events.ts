/**
 * Commands and events of HyParView.
 * @module
 */
import type { PeerEntry } from "../peer-entry.ts";

export type HyParViewCommand =
  /** Enters the overlay by one of these, tried in turn; they are asked again when all others are lost. */
  { readonly type: "join"; readonly contacts: readonly PeerEntry[] };
