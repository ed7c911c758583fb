/**
 * Which members a command shows.
 * @module
 */
import { expected } from "@hearsay/terminal";
import type { MemberJson } from "../answers/members.ts";

const STATES = [
  "alive",
  "suspect",
  "dead",
  "left",
] as const satisfies readonly MemberJson["state"][];

export interface MemberQuery {
  /** A member must have one of these states. An empty list matches all members. */
  readonly states: readonly string[];
  /**
   * A member must have all of these tags. Each is written as `role=web`, or as `role` to match any
   * value.
   */
  readonly tags: readonly string[];
  /** A member must match one of these names. An empty list matches all members. */
  readonly names: readonly string[];
}

/**
 * Returns a predicate for members. In names and tag values, `*` matches any text.
 * @throws UsageError
 */
export function memberFilter(query: MemberQuery): (member: MemberJson) => boolean {
  const { tags } = query;
  const states = new Set(query.states.flatMap((text) => text.split(",")).map(stateOf));
  const names = query.names.map(patternOf);
  const tests = tags.map((tag) => {
    const [key = "", ...value] = tag.split("=");
    const pattern = value.length === 0 ? /^/u : patternOf(value.join("="));
    return (member: MemberJson) => {
      return Object.hasOwn(member.tags, key) && pattern.test(member.tags[key] ?? "");
    };
  });
  return (member) => {
    if (states.size > 0 && !states.has(member.state)) return false;
    if (names.length > 0 && !names.some((name) => name.test(member.name))) return false;
    return tests.every((holds) => holds(member));
  };
}

function stateOf(text: string): MemberJson["state"] {
  const state = STATES.find((one) => one === text);
  if (state !== undefined) return state;
  throw expected("--state", `one of ${STATES.join(", ")}`, text);
}

function patternOf(text: string): RegExp {
  const parts = text
    .split("*")
    .map((part) => part.replaceAll(/[$()*+.?[\\\]^{|}]/gu, String.raw`\$&`));
  return new RegExp(`^${parts.join(".*")}$`, "su");
}
