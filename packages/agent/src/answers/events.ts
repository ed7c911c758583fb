/**
 * Events as `/v1/events` sends them.
 * @module
 */
import type { EventJson } from "../http/event-json.ts";
import { instant, list, nullable, number, object, oneOf, tagged, text } from "./type-guards.ts";
import { isMember, isReason } from "./members.ts";

const at = instant;
const change = object({ at, member: isMember, reason: isReason });
const path = object({ at, member: isMember });
const link = object({ at, overlay: text, name: text });
const judgement = {
  at,
  detector: oneOf("heartbeat", "phi", "gems"),
  name: text,
  silentMs: number,
  reason: oneOf("silent", "consensus", "told", "heard"),
};

export const isEvent = tagged<EventJson>({
  members: object({ at, members: list(isMember) }),
  join: change,
  suspect: change,
  alive: change,
  update: change,
  leave: change,
  fail: change,
  conflict: object({ at, member: isMember, reason: isReason, address: text, claimed: text }),
  udpBlocked: path,
  udpRestored: path,
  probed: object({ at, member: isMember, rttMs: number, payload: nullable(text) }),
  message: object({
    at,
    from: text,
    address: text,
    carrier: oneOf("datagram", "stream", "broadcast"),
    payload: text,
  }),
  neighbourUp: link,
  neighbourDown: link,
  skipped: object({ at, origin: text, epoch: number, from: number, to: number }),
  judgement: object({ ...judgement, state: oneOf("alive", "suspected", "failed") }),
  suspected: object(judgement),
  failed: object(judgement),
  restored: object(judgement),
  mapReady: object({ at, map: text, from: nullable(text) }),
  ready: object({ at, by: oneOf("joined", "first", "alone") }),
  trouble: object({ at, message: text }),
  tenant: object({ at, event: text }),
  missed: object({ at, count: nullable(number) }),
});
