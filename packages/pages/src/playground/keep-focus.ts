/**
 * Moves the keyboard's focus to the element with `data-takes-focus` when the focused element leaves
 * the page. A browser would move the focus to the body, far from the controls.
 * @module
 */

export function keepFocus(root: HTMLElement): void {
  let focused: Node | undefined;
  root.addEventListener("focusin", ({ target }) => (focused = target as Node));
  // A click on the background removes the focus on purpose.
  root.addEventListener("pointerdown", ({ target }) => {
    if (!focused?.contains(target as Node)) focused = undefined;
  });
  new MutationObserver(() => {
    if (focused === undefined || focused.isConnected) return;
    root.querySelector<HTMLElement>("[data-takes-focus]")?.focus();
  }).observe(root, { childList: true, subtree: true });
}
