/**
 * Converts node events to JSON for the `data` field of `/v1/events`, one object per line.
 * @module
 */
import type { HearsayEvent } from "hearsay";
import type * as z from "zod";
import { memberEventSchema } from "../../answers/events.ts";
import type { EventJson } from "../../answers/events.ts";
import { memberJson, reasonJson, wallClock } from "./member-json.ts";

type MemberPart = Omit<z.output<typeof memberEventSchema>, "type">;

/** `seenAt` is used as the timestamp of events that carry no timestamp. */
export function eventJson(
  event: HearsayEvent | { type: "missed"; count: number },
  seenAt: string,
): EventJson {
  switch (event.type) {
    case "message": {
      const { type, from, address, carrier } = event;
      const payload = Buffer.from(event.payload).toString("base64");
      return { type, at: wallClock(event.at), from, address, carrier, payload };
    }
    case "trouble":
      return { type: "trouble", at: seenAt, message: event.error.message };
    case "mapReady":
      return { type: "mapReady", at: seenAt, map: event.map, from: event.from ?? null };
    case "ready":
      return { type: "ready", at: seenAt, by: event.by };
    case "tenant":
      return { type: "tenant", at: seenAt, event: event.event.type };
    case "neighbourUp":
    case "neighbourDown": {
      const { type, overlay, name } = event;
      return { type, at: seenAt, overlay, name };
    }
    case "skipped": {
      const { type, origin, epoch, from, to } = event;
      return { type, at: seenAt, origin, epoch, from, to };
    }
    case "judgement": {
      const { type, detector, name, state, silentMs, reason } = event;
      return { type, at: seenAt, detector, name, state, silentMs, reason: reason.type };
    }
    case "missed":
      return { type: "missed", at: seenAt, count: event.count };
    case "probed": {
      const { type, member, rttMs, payload } = event;
      const text = payload === undefined ? null : Buffer.from(payload).toString("base64");
      return { type, at: wallClock(event.at), member: memberJson(member), rttMs, payload: text };
    }
    case "udpBlocked":
    case "udpRestored":
      return { type: event.type, at: wallClock(event.at), member: memberJson(event.member) };
    case "conflict": {
      const { address, claimed } = event;
      return { type: "conflict", ...ofMember(event), address, claimed };
    }
    default:
      return { type: event.type, ...ofMember(event) };
  }
}

type AboutMember = Pick<Extract<HearsayEvent, { type: "conflict" }>, "at" | "member" | "reason">;

function ofMember({ at: instant, member, reason }: AboutMember): MemberPart {
  return { at: wallClock(instant), member: memberJson(member), reason: reasonJson(reason) };
}
