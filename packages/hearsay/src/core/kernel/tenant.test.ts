import { expectTypeOf, test } from "vitest";
import type { DirectoryEffects, PathQueries, RouteEffects } from "./tenant.ts";
import type { UpperEffects } from "./upper-tenant.ts";

/** The names of the members that are not methods without a result. */
type WithResults<T> = {
  [K in keyof T]-?: Required<T>[K] extends (...parameters: never) => infer Result
    ? [Result] extends [void]
      ? never
      : K
    : K;
}[keyof T];

// The type check enforces these assertions.
test("effects return nothing, and every query returns an answer", () => {
  expectTypeOf<WithResults<DirectoryEffects & RouteEffects & UpperEffects>>().toBeNever();
  expectTypeOf<WithResults<PathQueries>>().toEqualTypeOf<keyof PathQueries>();
});
