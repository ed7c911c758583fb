/**
 * Type guards for answers about the state of members.
 * @module
 */
import type * as z from "zod";
import type {
  memberStateSchema,
  StateChangeJson,
  stateKeySchema,
  stateSchema,
  stateWrittenSchema,
} from "../http/state-routes.ts";
import { anything, instant, list, number, object, oneOf, tagged, text } from "./type-guards.ts";

const member = object({
  member: text,
  keys: number,
  bytes: number,
  generation: number,
  version: number,
});

export const isState = object<z.output<typeof stateSchema>>({ members: list(member) });

export const isMemberState = object<z.output<typeof memberStateSchema>>({
  member: text,
  keys: list(object({ key: text, value: anything })),
});

export const isStateKey = object<z.output<typeof stateKeySchema>>({
  member: text,
  key: text,
  value: anything,
});

export const isStateWritten = object<z.output<typeof stateWrittenSchema>>({
  member: text,
  key: text,
});

const change = { at: instant, member: text, key: text };

export const isStateChange = tagged<StateChangeJson>({
  open: object({ members: list(isMemberState) }),
  set: object({ ...change, value: anything }),
  delete: object({
    ...change,
    reason: oneOf("deleted", "expired", "restarted", "memberGone"),
  }),
  missed: object({ count: number }),
});
