/**
 * The options of the adapters for GraphQL, checked once.
 * @module
 */
import { HearsayError } from "hearsay";

/** What the options of both adapters for GraphQL have. */
export interface TriggerOptions {
  /**
   * Instances with the same key share their events. Give each application its own if several share a cluster. Up to 64 letters,
   * digits, and `_.:/-`.
   * @default "graphql"
   */
  readonly key?: string;
}

/** What an option must be: in words, and as a test. */
export type TriggerRule = readonly [expected: string, holds: (value: unknown) => boolean];

export const A_FUNCTION: TriggerRule = ["a function", (value) => typeof value === "function"];

/** It has no space and no `#`, which end it in the name of a topic. */
const A_KEY: TriggerRule = [
  "1 to 64 letters, digits, and _.:/-",
  (value) => typeof value === "string" && /^[\w.:/-]{1,64}$/u.test(value),
];

/** @throws HearsayError `ERR_OPTION` for an option that has no rule, or breaks it */
export function checkTriggerOptions(options: unknown, own: Record<string, TriggerRule>): void {
  if (typeof options !== "object" || options === null) {
    throw refusedArgument("options", "an object", options);
  }
  const rules = new Map(Object.entries({ key: A_KEY, ...own }));
  for (const [name, value] of Object.entries(options)) {
    const rule = rules.get(name);
    if (rule === undefined) {
      throw refusedArgument("options", `only ${[...rules.keys()].join(", ")}`, name);
    }
    if (value !== undefined && !rule[1](value)) throw refusedArgument(name, rule[0], value);
  }
}

export function refusedArgument(option: string, expected: string, received: unknown): HearsayError {
  const shown = typeof received === "object" ? typeof received : String(received);
  const message = `${option}: expected ${expected}, got ${received === null ? null : shown}`;
  return new HearsayError("ERR_OPTION", message, { option, expected, received });
}
