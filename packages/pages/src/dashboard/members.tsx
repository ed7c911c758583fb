/**
 * All members as tiles, grouped by a tag. Arrow keys go from tile to tile; the tab key stops at one of them.
 * @module
 */
import { useRef, useState } from "preact/hooks";
import type { MemberJson } from "../../../agent/src/http/member-json.ts";
import { duration } from "../parts/duration.ts";
import { Tile } from "../parts/tile.tsx";
import { groupBy, groupingTags } from "./grouping.ts";
import type { Group } from "./grouping.ts";

/** With more members than this, tiles are small squares. */
const MOST_TILES = 60;
/** With more members than this, suspect and dead ones are also shown above the others. */
const MOST_AT_A_GLANCE = 24;

export interface MembersProps {
  readonly members: readonly MemberJson[];
  readonly now: number;
  readonly open: string | undefined;
  /** Whether the states come from another member, which does not report since when. */
  readonly isOtherView: boolean;
  onOpen(name: string): void;
}

export function Members({ members, now, open, isOtherView, onOpen }: MembersProps) {
  const [chosen, choose] = useState<string>();
  const [search, setSearch] = useState("");
  const [showsLeft, showLeft] = useState(false);
  const grid = useRef<HTMLDivElement>(null);
  const shown = members.filter(({ state }) => showsLeft || state !== "left");
  const left = members.filter(({ state }) => state === "left").length;
  const isSmall = shown.length > MOST_TILES;
  const tags = groupingTags(shown);
  const tag = chosen === "" ? undefined : (chosen ?? tags[0]);
  const wanted = search.trim().toLowerCase();
  const found = shown.filter(({ name, address }) =>
    `${name} ${address}`.toLowerCase().includes(wanted),
  );
  const troubled =
    shown.length > MOST_AT_A_GLANCE
      ? found.filter(({ state }) => state === "suspect" || state === "dead")
      : [];
  const asTiles = isSmall && wanted !== "" && found.length <= MOST_TILES;
  const groups = groupBy(found, tag);
  const names = [...troubled, ...groups.flatMap((group) => group.members)].map(({ name }) => name);
  const stop = open !== undefined && names.includes(open) ? open : names[0];
  let hasStop = false;
  const tiles = (some: readonly MemberJson[], small: boolean) => (
    <div class={small ? "squares" : "tiles"}>
      {some.map((member) => {
        const { name, state } = member;
        const isStop = name === stop && !hasStop;
        hasStop ||= isStop;
        const words = isOtherView ? otherWords(member) : stateWords(member, now);
        return (
          <Tile
            key={name}
            {...{ name, state, words, isStop, isSmall: small, isOpen: name === open }}
            onOpen={() => onOpen(name)}
          />
        );
      })}
    </div>
  );
  return (
    <div class="members" ref={grid} onKeyDown={(event) => moveFocus(event, grid.current)}>
      {(tags.length > 0 || isSmall || wanted !== "") && (
        <div class="tools">
          {tags.length > 0 && (
            <label>
              Grouped by{" "}
              <select value={tag ?? ""} onChange={(event) => choose(event.currentTarget.value)}>
                {tags.map((key) => (
                  <option key={key}>{key}</option>
                ))}
                <option value="">nothing</option>
              </select>
            </label>
          )}
          {(isSmall || wanted !== "") && (
            <input
              type="search"
              aria-label="Find a member by name or address"
              placeholder="Find a member"
              value={search}
              onInput={(event) => setSearch(event.currentTarget.value)}
            />
          )}
        </div>
      )}
      {troubled.length > 0 && (
        <section class="group">
          <h2>Not well</h2>
          {tiles(troubled.slice(0, MOST_TILES), false)}
        </section>
      )}
      {groups.map((group) => (
        <section class="group" key={group.value ?? ""}>
          <h2>
            {title(group, tag)} <span>· {groupWords(group, isOtherView)}</span>
          </h2>
          {tiles(group.members, isSmall && !asTiles)}
        </section>
      ))}
      {found.length === 0 && wanted !== "" && <p class="soft">No member is called like this.</p>}
      {left > 0 && (
        <p class="soft">
          <button
            type="button"
            class="link"
            aria-expanded={showsLeft}
            onClick={() => showLeft(!showsLeft)}
          >
            {left === 1 ? "1 member has" : `${left} members have`} left in the last 24 hours
          </button>
        </p>
      )}
    </div>
  );
}

function stateWords({ state, since }: MemberJson, now: number): string {
  const time = duration(Math.max(0, now - Date.parse(since)));
  return state === "left" ? `left ${time} ago` : `${state} for ${time}`;
}

/** The list of another member has only those that are alive. */
function otherWords({ state }: MemberJson): string {
  return state === "alive" ? "alive" : "not alive";
}

function title({ value }: Group, tag: string | undefined): string {
  if (tag === undefined) return "Members";
  return value === undefined ? `without ${tag}` : value || `empty ${tag}`;
}

function groupWords({ members }: Group, isOtherView: boolean): string {
  const count = (state: MemberJson["state"]): number =>
    members.filter((member) => member.state === state).length;
  const parts = [
    [count("dead"), isOtherView ? "not alive" : "dead"],
    [count("suspect"), "under suspicion"],
    [count("left"), "left"],
  ].filter(([some]) => some !== 0);
  if (parts.length === 0) {
    const { length } = members;
    return length > 2 ? `all ${length} alive` : length === 2 ? "both alive" : "alive";
  }
  // 1 of 3 dead, 1 under suspicion
  return parts
    .map(([some, words], i) => `${some}${i === 0 ? ` of ${members.length}` : ""} ${words}`)
    .join(", ");
}

/** Moves the focus to the next tile on the screen in the direction of the arrow key. */
function moveFocus(event: KeyboardEvent, grid: HTMLElement | null): void {
  const from = event.target;
  if (grid === null || !(from instanceof HTMLElement) || !from.matches(".tile")) return;
  const all = [...grid.querySelectorAll<HTMLElement>(".tile")];
  const to = target(event.key, all, from);
  if (to === undefined) return;
  event.preventDefault();
  for (const tile of all) tile.tabIndex = -1;
  to.tabIndex = 0;
  to.focus();
}

function target(
  key: string,
  all: readonly HTMLElement[],
  from: HTMLElement,
): HTMLElement | undefined {
  const at = all.indexOf(from);
  if (key === "ArrowRight") return all[at + 1];
  if (key === "ArrowLeft") return all[at - 1];
  if (key === "Home") return all[0];
  if (key === "End") return all.at(-1);
  if (key !== "ArrowDown" && key !== "ArrowUp") return undefined;
  const { left, top } = from.getBoundingClientRect();
  const rows = key === "ArrowDown" ? all.slice(at + 1) : all.slice(0, at).toReversed();
  const next = rows
    .find((tile) => tile.getBoundingClientRect().top !== top)
    ?.getBoundingClientRect().top;
  const row = rows.filter((tile) => tile.getBoundingClientRect().top === next);
  const far = (tile: HTMLElement): number => Math.abs(tile.getBoundingClientRect().left - left);
  return row.toSorted((a, b) => far(a) - far(b))[0];
}
