/**
 * A searchable table of the members, below a summary for each value of a tag.
 * @module
 */
import { useState } from "preact/hooks";
import type { DegradedMember } from "hearsay";
import type { MemberJson } from "../../../agent/src/answers/members.ts";
import { counted, figure } from "../parts/amounts.ts";
import { sharedTag } from "../parts/cluster-sentence.ts";
import { duration } from "../parts/duration.ts";
import { findMembers, groupBy, groupingTags, tagsOf } from "./grouping.ts";
import type { Group } from "./grouping.ts";
import { PagedTable } from "./paged-table.tsx";

/**
 * The number of characters of tags in a row, chosen by eye. The details of a member show all tags.
 */
const TAG_CHARACTERS = 26;

const DEGRADED_LABELS = { network: "degraded: network", eventLoop: "degraded: event loop" };

export interface MembersProps {
  readonly members: readonly MemberJson[];
  readonly degraded: readonly DegradedMember[];
  readonly now: number;
  readonly open: string | undefined;
  /** Whether the states come from another member, which does not report when they last changed. */
  readonly isOtherView: boolean;
  readonly isStale: boolean;
  onOpen(name: string): void;
}

export function Members(props: MembersProps) {
  const { members, degraded, now, open, isOtherView, isStale, onOpen } = props;
  const [chosen, choose] = useState<string>();
  const [picked, pick] = useState<{ readonly tag: string; readonly value: string | undefined }>();
  const [search, setSearch] = useState("");
  const present = members.filter(({ state }) => state !== "left");
  const troubled = present.filter(({ state }) => state !== "alive");
  const tags = groupingTags(present);
  const tag = [picked?.tag, chosen, sharedTag(troubled, present)?.[0], tags[0]].find(
    (key) => key !== undefined && tags.includes(key),
  );
  const groups = tag === undefined ? [] : groupBy(present, tag);
  const only = groups.find(({ value }) => picked?.tag === tag && picked?.value === value);
  const found = findMembers(only?.members ?? members, search);
  const hasTags = members.some((member) => Object.keys(member.tags).length > 0);
  return (
    <div class={isStale ? "members is-stale" : "members"}>
      <div class="tools">
        <input
          type="search"
          aria-label="Find members by name, address, tag or state"
          placeholder="Name, address, tag or state"
          value={search}
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
        {tag !== undefined && (
          <label>
            Grouped by{" "}
            <select
              value={tag}
              onChange={(event) => {
                choose(event.currentTarget.value);
                pick(undefined);
              }}
            >
              {tags.map((key) => (
                <option key={key} value={key}>
                  {key}
                </option>
              ))}
            </select>
          </label>
        )}
      </div>
      {tag !== undefined && (
        <div class="groups" role="group" aria-label="Show only one group">
          {groups.map((group) => {
            const { value } = group;
            const [state, label] = groupLabel(group, isOtherView);
            return (
              <button
                type="button"
                key={`${value === undefined} ${value}`}
                class={state}
                aria-pressed={group === only}
                onClick={() => pick(group === only ? undefined : { tag, value })}
              >
                <b>{value === undefined ? `without ${tag}` : value || `empty ${tag}`}</b>{" "}
                <small>{label}</small>
              </button>
            );
          })}
        </div>
      )}
      <PagedTable
        key={`${search} ${only?.value}`}
        what="members"
        heads={["Name", "State", "Address", ...(hasTags ? ["Tags"] : [])]}
        rows={found}
        row={(member) => {
          const { name, state, address } = member;
          const reason =
            state === "alive" && !isOtherView
              ? degraded.find((one) => one.name === name)?.reason
              : undefined;
          const usual = isOtherView ? otherLabel(member) : stateLabel(member, now);
          const label = reason ? DEGRADED_LABELS[reason] : usual;
          return (
            <tr key={name} class={name === open ? "open" : ""}>
              <th scope="row">
                <button
                  type="button"
                  class="name"
                  title={`${name}: ${label}`}
                  aria-pressed={name === open}
                  onClick={() => onOpen(name)}
                >
                  {name}
                </button>
              </th>
              <td class={`state ${reason ? "suspect" : state}`}>{label}</td>
              <td class="address">{address}</td>
              {hasTags && (
                <td class="tags" title={tagsOf(member).join(" ")}>
                  {tagLabel(member, tag)}
                </td>
              )}
            </tr>
          );
        }}
      />
      {found.length === 0 && <p class="soft">No member matches this search.</p>}
    </div>
  );
}

function stateLabel({ state, since }: MemberJson, now: number): string {
  const time = duration(Math.max(0, now - Date.parse(since)));
  return state === "left" ? `left ${time} ago` : `${state} for ${time}`;
}

/** Another member's view lists only the members that are alive, so no other state is known. */
function otherLabel({ state }: MemberJson): string {
  return state === "alive" ? "alive" : "not alive";
}

/**
 * Lists the tags that fit completely, with the grouping tag first, followed by the number of
 * omitted tags.
 */
function tagLabel(member: MemberJson, first: string | undefined): string {
  const isFirst = (text: string): number => Number(text.startsWith(`${first}=`));
  const all = tagsOf(member).toSorted((a, b) => isFirst(b) - isFirst(a));
  let length = 0;
  const shown = all.filter((text) => (length += text.length + 1) <= TAG_CHARACTERS);
  const more = all.length - shown.length;
  if (more === 0) return shown.join(" ");
  return shown.length === 0 ? counted(more, "tag") : `${shown.join(" ")} +${more}`;
}

/** The worst state in the group, and a summary such as `1 of 3 dead, 1 suspect`. */
function groupLabel({ members }: Group, isOtherView: boolean): [state: string, label: string] {
  const all = figure(members.length);
  const parts = (["dead", "suspect"] as const)
    .map((state) => [state, members.filter((member) => member.state === state).length] as const)
    .filter(([, count]) => count > 0);
  const counts = parts.map(([state, count], i) => {
    return `${figure(count)}${i === 0 ? ` of ${all}` : ""} ${isOtherView ? "not alive" : state}`;
  });
  return [parts[0]?.[0] ?? "alive", counts.join(", ") || `${all} alive`];
}
