/**
 * Type guards for answers about members, and of the agent itself.
 * @module
 */
import type * as z from "zod";
import type { errorSchema } from "../http/errors.ts";
import type { ExplanationJson } from "../http/explain-json.ts";
import type { MemberJson } from "../http/member-json.ts";
import type { goneSchema, joinedSchema, leftSchema, membersSchema } from "../http/member-routes.ts";
import {
  anything,
  boolean,
  instant,
  list,
  nullable,
  number,
  object,
  oneOf,
  optional,
  record,
  text,
} from "./type-guards.ts";

export const isReason = object<MemberJson["reason"]>({ type: text, text });

export const isMember = object<MemberJson>({
  name: text,
  address: text,
  state: oneOf("alive", "suspect", "dead", "left"),
  incarnation: number,
  tags: record(text),
  since: instant,
  reason: isReason,
});

export const isMembers = object<z.output<typeof membersSchema>>({ members: list(isMember) });

/** The sentences, which are for people. `--json` prints all that the agent has sent. */
export const isExplanation = object<Pick<ExplanationJson, "text">>({ text: list(text) });

export const isGone = object<z.output<typeof goneSchema>>({
  name: text,
  member: nullable(isMember),
});

export const isJoined = object<z.output<typeof joinedSchema>>({
  contacted: list(text),
  failed: list(object({ address: text, reason: text, detail: optional(text) })),
});

export const isLeft = object<z.output<typeof leftSchema>>({ told: boolean });

export const isStats = record(anything);

export const isError = object<z.output<typeof errorSchema>>({
  error: object({ code: text, message: text }),
});
