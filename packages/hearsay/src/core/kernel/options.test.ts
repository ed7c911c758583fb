import { describe, expect, test } from "vitest";
import { checkNames, nearestName, withDefaults } from "./options.ts";

const DEFAULTS = { seeds: 1, probeIntervalMs: 2, key: undefined as string | undefined };

describe("options", () => {
  test("undefined is not given, and what is given wins", () => {
    expect(withDefaults(DEFAULTS, { seeds: undefined as never, key: "k" })).toEqual({
      seeds: 1,
      probeIntervalMs: 2,
      key: "k",
    });
  });

  test("one that does not exist is refused with the nearest, and without its value", () => {
    const refused = (given: object, group?: string): string => {
      try {
        checkNames(given, DEFAULTS, group);
        return "taken";
      } catch (error) {
        return (error as Error).message;
      }
    };
    expect(refused({ seeds: 3, key: undefined })).toBe("taken");
    expect(refused({ seed: "secret" })).toBe("seed: there is no such option; did you mean seeds?");
    expect(refused({ port: 1 }, "maps")).toBe(
      "maps.port: there is no such option; the options are seeds, probeIntervalMs, key",
    );
  });

  test.each([
    ["probeintervalms", "probeIntervalMs"],
    ["proebIntervalMs", "probeIntervalMs"],
    ["probeInterval", "probeIntervalMs"],
    ["interval", "probeIntervalMs"],
    ["xyz", undefined],
  ])("the nearest to %s is %s", (name, nearest) => {
    expect(nearestName(name, ["name", "probeIntervalMs", "bind"])).toBe(nearest);
  });
});
