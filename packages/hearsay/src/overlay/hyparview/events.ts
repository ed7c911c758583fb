/**
 * Commands and events of HyParView.
 * @module
 */
import type { PeerEntry } from "../peer-entry.ts";

export type HyParViewCommand =
  /**
   * Joins the overlay through one of these contacts. They are tried again if all peers are lost.
   */
  { readonly type: "join"; readonly contacts: readonly PeerEntry[] };
