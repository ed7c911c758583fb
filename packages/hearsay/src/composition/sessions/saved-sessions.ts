/**
 * The state of all sessions of a node, between two inputs.
 * @module
 */
import type { Instant, PeerId } from "../../kernel/index.ts";
import type { SavedLinkPool } from "./link-pool.ts";
import type { SavedReassembly } from "./reassembly.ts";
import type { SavedReceiver } from "./frame-receiver.ts";
import type { SavedForwarder } from "./forwarder.ts";
import type { SavedRoutes } from "./routes.ts";
import type { SavedSession } from "./session.ts";

export interface SavedSessions {
  readonly sessions: readonly SavedSession[];
  readonly members: readonly PeerId[];
  readonly due: readonly PeerId[];
  readonly blocked: readonly PeerId[];
  readonly sweepAt: Instant;
  readonly pool: SavedLinkPool;
  readonly reassembly: SavedReassembly;
  readonly routes: SavedRoutes;
  readonly receiver: SavedReceiver;
  readonly forwarder: SavedForwarder;
}
