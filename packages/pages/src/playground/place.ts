/**
 * Reads and writes the URL of the page, which holds either a frame of the tour or a whole scenario
 * and a time.
 *
 *     #crash/3                          the third frame
 *     #rumor/3/2                        the third frame of the chapter's second scenario
 *     #at=2600&story=cluster+a+b+…
 *
 * The scenario is in the URL fragment, which browsers do not send to servers.
 * @module
 */

export type Place =
  /** `frame` and `choice` are counted from 0 here, and from 1 in the URL. */
  | { readonly chapter: string; readonly frame: number; readonly choice: number }
  | { readonly scenario: string; readonly at: number };

export function placeOf(hash: string): Place | undefined {
  const text = hash.replace(/^#/u, "");
  const [, chapter, frame = "1", choice = "1"] =
    /^([a-z]+)(?:\/(\d{1,2}))?(?:\/(\d{1,2}))?$/u.exec(text) ?? [];
  if (chapter !== undefined) {
    const index = (shown: string): number => Math.max(0, Number(shown) - 1);
    return { chapter, frame: index(frame), choice: index(choice) };
  }
  const values = new URLSearchParams(text);
  const scenario = values.get("story");
  const at = Number(values.get("at"));
  return scenario === null
    ? undefined
    : { scenario, at: Number.isFinite(at) ? Math.max(0, at) : 0 };
}

export function hashOf(place: Place): string {
  if ("scenario" in place) {
    return `#${new URLSearchParams({ at: String(Math.round(place.at)), story: place.scenario })}`;
  }
  const { chapter, frame, choice } = place;
  return `#${chapter}/${frame + 1}${choice === 0 ? "" : `/${choice + 1}`}`;
}
