/**
 * Keeps the keyboard focus on the page. If the focused element is moved, removed or hidden, the
 * browser drops the focus to the body, and the user has to start again from the top.
 *
 * An update from the cluster can remove any element, so one observer watches the whole page. A
 * component sets the focus itself only where it knows a better place than the nearest one.
 * @module
 */

const TARGETS = "h1, h2, button, a[href], input, select, summary";

export function keepFocus(root: HTMLElement): void {
  /** The element that had the focus last, followed by its ancestors at that time. */
  let path: HTMLElement[] = [];
  root.addEventListener("focusin", (event) => {
    path = event.composedPath().filter((target) => target instanceof HTMLElement);
  });
  new MutationObserver((records) => {
    const [last] = path;
    if (last === undefined) return;
    const active = document.activeElement;
    const isShown = last.checkVisibility();
    if (active === last ? isShown : active !== root) return;
    const wasMoved = records.some(({ removedNodes }) =>
      path.some((element) => [...removedNodes].includes(element)),
    );
    // Otherwise the user has moved the focus away, for example to select text.
    if (!isShown || wasMoved) focus(isShown ? last : nearest(path));
    else path = [];
  }).observe(root, { subtree: true, childList: true, attributeFilter: ["hidden"] });
}

/** The first heading or control in the innermost ancestor that still has one. */
function nearest(path: readonly HTMLElement[]): HTMLElement | undefined {
  return path
    .values()
    .flatMap((ancestor) => ancestor.querySelectorAll<HTMLElement>(TARGETS))
    .find((target) => target.checkVisibility());
}

function focus(target: HTMLElement | undefined): void {
  // A heading needs the attribute to take the focus.
  if (target instanceof HTMLHeadingElement) target.tabIndex = -1;
  target?.focus({ preventScroll: true });
}
