/**
 * What the calling side and the handling side of requests share.
 * @module
 */
import type { Instant, LivingMembers, PeerId, Peers } from "../kernel/index.ts";
import type { RequestsConfig } from "./config.ts";
import type { RequestsEvent } from "./events.ts";
import type { HandlerDirectory } from "./handler-directory.ts";
import type { KeyServers } from "./key-servers.ts";
import type { Effects, Partners } from "./partners.ts";
import type { RequestsMessage } from "./wire.ts";

export interface RequestsParts {
  readonly name: string;
  readonly peers: Peers;
  readonly members: LivingMembers;
  readonly partners: Partners;
  readonly directory: HandlerDirectory;
  readonly servers: KeyServers;
  readonly config: RequestsConfig;
  /** Posts a message in the session with `peer`. With `SELF`, this node receives it at once. */
  send(peer: PeerId, message: RequestsMessage, now: Instant, effects: Effects): void;
}

/** Reports an event. The parameter type makes the compiler check it. */
export function notifyOfRequest(event: RequestsEvent, effects: Effects): void {
  effects.notify(event);
}
