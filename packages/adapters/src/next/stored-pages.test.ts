import { expect, test, vi } from "vitest";
import { invalidateStoredPages } from "./stored-pages.ts";

test.for([
  ["16.4.0", undefined],
  ["16.10.1", undefined],
  ["16.3.8", {}],
  [undefined, {}],
] as const)(
  "stored pages expire only if Next.js renders them again: %s",
  ([version, durations]) => {
    const updateTags = vi.fn<() => Promise<void>>();
    invalidateStoredPages({ updateTags }, version);
    expect(updateTags.mock.calls).toEqual([[["_N_T_/layout"], durations]]);
  },
);
