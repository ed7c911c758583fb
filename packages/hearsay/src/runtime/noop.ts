/**
 * The callback for where there is nothing to do: no timer to cancel yet, or an error that does not matter.
 * @module
 */

export function noop(): void {}
