/**
 * A callback that does nothing, for example when there is no timer to cancel yet, or when an error
 * does not matter.
 * @module
 */

export function noop(): void {}
