/**
 * What the core takes from every platform: the standard's way to give something up. Neither a clock nor I/O.
 *
 * The core compiles without the types of Node.js and of browsers. A program has one of the two, and sees the real types.
 */
interface AbortSignal {
  readonly aborted: boolean;
  readonly reason: unknown;
  addEventListener(
    type: "abort",
    listener: () => void,
    options?: { readonly once?: boolean },
  ): void;
  removeEventListener(type: "abort", listener: () => void): void;
}

declare class AbortController {
  readonly signal: AbortSignal;
  abort(reason?: unknown): void;
}
