/**
 * Type guards for answers about rings, jobs, locks, requests, presence and Serf's events.
 * @module
 */
import type { HandlerEventJson } from "../http/client-handlers.ts";
import type { LeaseEventJson } from "../http/client-leases.ts";
import type { JobJson } from "../http/job-routes.ts";
import type { RoomChangeJson, RoomJson } from "../http/presence-routes.ts";
import type { ValueJson } from "../http/request-values.ts";
import type { OwnersJson, RingJson } from "../http/ring-routes.ts";
import type { SerfNoticeJson } from "../http/serf-notice-routes.ts";
import { anything, boolean, instant, list, nullable, number, object } from "./type-guards.ts";
import { optional, tagged, text } from "./type-guards.ts";

const halt = nullable(
  object<NonNullable<RingJson["halt"]>>({
    why: text,
    words: text,
    cure: text,
    missing: list(text),
    forMs: number,
  }),
);
const failure = object<{ code: string; message: string }>({ code: text, message: text });
const VALUE = { value: anything, bytes: optional(text) };
const present = list(object<RoomJson["present"][number]>({ key: text, metas: list(anything) }));
const NOTICE = { at: instant, name: text, payload: text, ltime: number };

export const isRings = object<{ rings: RingJson[] }>({
  rings: list(
    object({ name: text, policy: text, coordinator: nullable(text), voters: list(text), halt }),
  ),
});

export const isOwners = object<OwnersJson>({
  key: text,
  owner: text,
  owners: list(text),
  isMine: boolean,
});

export const isJobs = object<{ jobs: JobJson[] }>({
  jobs: list(object({ name: text, runner: nullable(text), halt })),
});

export const isLeaseEvent = tagged<LeaseEventJson>({
  waiting: object({ name: text }),
  granted: object({ token: number, lease: text }),
  lost: failure,
  error: failure,
});

export const isOnce = object<{ isFirst: boolean }>({ isFirst: boolean });

export const isRenewal = object<{ validMs: number }>({ validMs: number });

export const isAnswerValue = object<ValueJson>(VALUE);

export const isHandlerEvent = tagged<HandlerEventJson>({
  open: object({ name: text }),
  request: object({ id: text, from: text, key: nullable(text), isRetry: boolean, ...VALUE }),
  cancelled: object({ id: text }),
});

export const isRoom = object<RoomJson>({ present, next: optional(text) });

export const isRoomChange = tagged<RoomChangeJson>({
  present: object({ present, isLast: boolean }),
  diff: object({ joins: present, leaves: present, updates: present }),
  error: failure,
});

export const isSerfNotice = tagged<SerfNoticeJson>({
  open: object({}),
  event: object({ ...NOTICE, coalesce: boolean }),
  query: object({ ...NOTICE, id: text, from: text, timeoutMs: number }),
  missed: object({ count: number }),
});
