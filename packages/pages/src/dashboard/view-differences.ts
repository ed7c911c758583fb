/**
 * Describes how the views of other members differ from this agent's view. Members with the same
 * view share a sentence.
 * @module
 */
import type { ViewJson } from "../../../agent/src/http/routes/member-views.ts";
import { nameList } from "../parts/amounts.ts";

export function differences(alive: readonly string[], views: readonly ViewJson[]): string[] {
  const own = new Set(alive);
  /**
   * The members, grouped by their view. The key is the singular form of the sentence, and `several`
   * is the plural form.
   */
  const groups = new Map<string, { readonly several: string; readonly who: string[] }>();
  for (const view of views) {
    const theirs = new Set(view.alive);
    const missing = alive.filter((name) => !theirs.has(name));
    const more = view.alive.filter((name) => !own.has(name));
    const say = (isOne: boolean): string =>
      [
        missing.length === 0 ? [] : `${isOne ? "does" : "do"} not see ${nameList(missing)} alive`,
        more.length === 0
          ? []
          : `${isOne ? "sees" : "see"} ${nameList(more)} alive, unlike this node`,
      ]
        .flat()
        .join(", but ");
    const one = say(true);
    if (one === "") continue;
    const group = groups.get(one);
    if (group === undefined) groups.set(one, { several: say(false), who: [view.name] });
    else group.who.push(view.name);
  }
  return [...groups].map(
    ([one, { several, who }]) => `${nameList(who)} ${who.length === 1 ? one : several}.`,
  );
}
