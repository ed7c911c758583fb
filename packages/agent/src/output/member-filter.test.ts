import { describe, expect, it } from "vitest";
import type { MemberJson } from "../answers/members.ts";
import { memberFilter } from "./member-filter.ts";

const NONE = { states: [], tags: [], names: [] };

const members = [
  { name: "web-1", state: "alive", tags: { role: "web", dc: "eu-1" } },
  { name: "web-2", state: "dead", tags: { role: "web", dc: "us-1" } },
  { name: "db.1", state: "alive", tags: { role: "db" } },
] as unknown as MemberJson[];

function shown(query: Partial<Parameters<typeof memberFilter>[0]>): string[] {
  return members.filter(memberFilter({ ...NONE, ...query })).map(({ name }) => name);
}

describe("members are shown", () => {
  it.each([
    [{}, ["web-1", "web-2", "db.1"]],
    [{ states: ["dead", "left"] }, ["web-2"]],
    [{ states: ["dead,left"] }, ["web-2"]],
    [{ tags: ["role=web"] }, ["web-1", "web-2"]],
    [{ tags: ["role=web", "dc=eu-*"] }, ["web-1"]],
    [{ tags: ["dc"] }, ["web-1", "web-2"]],
    [{ tags: ["toString"] }, []],
    [{ names: ["web-*"] }, ["web-1", "web-2"]],
    [{ names: ["db.*", "web-1"] }, ["web-1", "db.1"]],
    [{ names: ["web"] }, []],
    [{ names: ["web-?"] }, []],
    [{ names: ["web-*"], states: ["alive"] }, ["web-1"]],
  ])("that fit %j", (query, names) => {
    expect(shown(query)).toEqual(names);
  });

  it("and a state that there is not is refused", () => {
    expect(() => memberFilter({ ...NONE, states: ["failed"] })).toThrow(
      '--state: expected one of alive, suspect, dead, left, got "failed"',
    );
  });
});
