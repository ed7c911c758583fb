/**
 * Passes every string on the page through `visible-text.ts`, so that a name with right-to-left
 * characters cannot reorder a sentence.
 *
 * Names also occur inside the sentences that the agent writes. A Preact hook sees all strings, so a
 * new component cannot forget this step.
 * @module
 */
import { Fragment, options } from "preact";
import { directionParts, isolated } from "../parts/visible-text.ts";

export function guardTexts(): void {
  options.vnode = ({ type, props }) => {
    // Skip `bdi` elements, because this hook has created them and their children.
    if ((typeof type !== "string" && type !== Fragment) || type === "bdi") return;
    const given = props as Record<string, unknown>;
    for (const name of ["title", "aria-label", ...(type === "option" ? ["children"] : [])]) {
      const text = given[name];
      if (typeof text === "string") given[name] = isolated(text);
    }
    if (type !== "option" && "children" in given) given["children"] = guarded(given["children"]);
  };
}

function guarded(child: unknown): unknown {
  if (Array.isArray(child)) return child.map(guarded);
  if (typeof child !== "string") return child;
  const parts = directionParts(child);
  if (parts.length === 1) return parts[0];
  return parts.map((part, i) => (i % 2 === 0 ? part : <bdi key={i}>{part}</bdi>));
}
