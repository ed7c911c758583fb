/**
 * Shows the state of one member and the reasons for that state, like `hearsay explain`.
 * @module
 */
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { MemberJson } from "../../../agent/src/answers/members.ts";
import type { ExplanationJson } from "../../../agent/src/http/routes/explain-json.ts";
import { duration } from "../parts/duration.ts";
import { TimeLine } from "../parts/time-line.tsx";
import { Unbroken } from "../parts/unbroken.tsx";
import { visible } from "../parts/visible-text.ts";
import { changeEntries } from "./event-entry.ts";
import { useAnswer } from "./use-answer.ts";

export interface MemberDetailsProps {
  readonly name: string;
  /** The member as the events report it. When it changes, the page requests its history again. */
  readonly member: MemberJson | undefined;
  readonly now: number;
  onClose(): void;
  /** Content to show below the member's state, address and tags. */
  readonly children?: ComponentChildren;
}

export function MemberDetails({ name, member, now, onClose, children }: MemberDetailsProps) {
  const heading = useRef<HTMLHeadingElement>(null);
  useLayoutEffect(() => heading.current?.focus({ preventScroll: true }), [name]);
  const { value: current, failure } = useAnswer<ExplanationJson>(
    `v1/members/${encodeURIComponent(name)}/explain`,
    { version: `${member?.state} ${member?.since} ${member?.incarnation}` },
  );
  const known = member ?? (failure === undefined ? current?.member : undefined);
  return (
    <section class="story" aria-labelledby="story">
      <h2 id="story" ref={heading} tabIndex={-1}>
        {name}
      </h2>
      <button
        type="button"
        class="close"
        aria-label={`Close the details of ${name}`}
        onClick={onClose}
      >
        ×
      </button>
      {known && (
        <p class="soft">
          <Unbroken text={facts(known, now)} />
        </p>
      )}
      {children}
      {failure !== undefined && <p role="alert">{failure}</p>}
      {current && <TimeLine now={now} entries={changeEntries(current.history)} />}
      {current && known?.state === "suspect" && <Suspicion details={current} now={now} />}
      {known?.state === "dead" && (
        <p class="cure">
          If it will not come back: <code>hearsay force-leave {quoted(name)}</code>
        </p>
      )}
    </section>
  );
}

function facts({ state, since, address, tags }: MemberJson, now: number): string {
  const time = duration(Math.max(0, now - Date.parse(since)));
  const pairs = Object.entries(tags).map(([key, value]) => `${key}=${value}`);
  return [`${state} for ${time}`, address, ...pairs].join(" · ");
}

function Suspicion({ details, now }: { details: ExplanationJson; now: number }) {
  const { suspicion, observer } = details;
  if (suspicion === null) return null;
  const { by, confirmedBy, confirmationsNeeded, deadline } = suspicion;
  const left = Date.parse(deadline) - now;
  const accuser = by === observer ? "this node" : by;
  const confirmed =
    confirmationsNeeded === 0
      ? ""
      : ` ${confirmedBy.length} of ${confirmationsNeeded} confirmations have arrived${confirmedBy.length > 0 ? ` (${confirmedBy.join(", ")})` : ""}.`;
  const rest =
    left > 0
      ? `It has ${Math.ceil(left / 1000)} s left to refute.`
      : "The suspicion has timed out.";
  return (
    <p class="cure">
      Suspected by {accuser}.{confirmed} {rest}
    </p>
  );
}

/** A name, quoted for a shell. */
function quoted(name: string): string {
  if (/^[\w.@:-]+$/u.test(name) && !name.startsWith("-")) return name;
  if (visible(name) === name) return `-- '${name.replaceAll("'", `'\\''`)}'`;
  // The page shows control characters as escape sequences, so use quotes in which the shell decodes
  // them.
  const escaped = Array.from(name, (character) => {
    if (visible(character) === character) return character.replace(/['\\]/u, "\\$&");
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
  return `-- $'${escaped.join("")}'`;
}
