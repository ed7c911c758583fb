/** The suite can fail: each arbiter here breaks one rule, and the case of that rule says so. */
import { expect, test } from "vitest";
import { abortable } from "../../../hearsay/src/core/kernel/index.ts";
import type { Arbiter, ArbiterRecord } from "../../../hearsay/src/core/kernel/index.ts";
import { arbiterConformance } from "./arbiter.ts";

type Records = Map<string, ArbiterRecord>;

/** Makes a faulty arbiter of a sound one. */
type Fault = (sound: Arbiter, records: Records) => Partial<Arbiter>;

function soundArbiter(records: Records): Arbiter {
  return {
    read: (name, options = {}) => abortable(async () => records.get(name), options),
    swap: (name, version, value, options = {}) => {
      return abortable(async () => {
        return records.get(name)?.version === version ? put(records, name, value) : undefined;
      }, options);
    },
  };
}

function put(records: Records, name: string, value: string): string {
  const version = `${Number(records.get(name)?.version ?? 0) + 1}`;
  records.set(name, { version, value });
  return version;
}

/** Stores without comparing when `isBlind` says so. */
function blind(isBlind: (version?: string, record?: ArbiterRecord) => boolean): Fault {
  return (sound, records) => ({
    swap: async (name, version, value, options) => {
      if (isBlind(version, records.get(name))) return put(records, name, value);
      return sound.swap(name, version, value, options);
    },
  });
}

function mappingNames(map: (name: string) => string): Fault {
  return (sound) => ({
    read: (name, options) => sound.read(map(name), options),
    swap: (name, ...rest) => sound.swap(map(name), ...rest),
  });
}

function mappingValues(map: (value: string) => string): Fault {
  return (sound) => ({ swap: (name, version, value) => sound.swap(name, version, map(value)) });
}

const inTwoSteps: Fault = (sound, records) => ({
  swap: async (name, version, value) => {
    return (await sound.read(name))?.version === version ? put(records, name, value) : undefined;
  },
});

const caching: Fault = (sound) => {
  const cache = new Map<string, ArbiterRecord | undefined>();
  return {
    read: async (name) => {
      if (cache.get(name) === undefined) cache.set(name, await sound.read(name));
      return cache.get(name);
    },
  };
};

const skippingEqualValues: Fault = (sound, records) => ({
  swap: async (name, version, value) => {
    return records.get(name)?.value === value ? version : sound.swap(name, version, value);
  },
});

const storingWhenRefused: Fault = (sound, records) => ({
  swap: async (name, version, value) => {
    const next = await sound.swap(name, version, value);
    if (next === undefined) put(records, name, value);
    return next;
  },
});

const FAULTS: readonly (readonly [fault: string, rule: string, Fault])[] = [
  [
    "has empty records",
    "has no record",
    () => ({ read: async () => ({ version: "", value: "" }) }),
  ],
  ["creates over a record", "not replace", blind((version) => version === undefined)],
  ["creates on update", "not create", blind((_, record) => record === undefined)],
  ["ignores versions", "earlier version", blind((version) => version !== undefined)],
  ["stores what it refuses", "earlier version", storingWhenRefused],
  ["skips equal values", "new version", skippingEqualValues],
  ["caches", "latest swap", caching],
  ["compares, and creates later", "create a record at once", inTwoSteps],
  ["compares, and updates later", "one version at once", inTwoSteps],
  ["folds case", "can be a name", mappingNames((name) => name.toLowerCase())],
  ["cuts names", "can be a name", mappingNames((name) => name.slice(0, 253))],
  ["ends names at NUL", "can be a name", mappingNames((name) => name.split("\0")[0] as string)],
  ["stores names as UTF-8", "can be a name", mappingNames((name) => Buffer.from(name).toString())],
  ["cuts values", "values", mappingValues((value) => value.slice(0, 65_535))],
  ["drops NUL from values", "values", mappingValues((value) => value.replaceAll("\0", ""))],
  ["ignores signals", "aborted", (sound) => ({ read: (name) => sound.read(name) })],
];

function casesOf(fault: Fault, close?: () => void) {
  return arbiterConformance({
    make: () => {
      const records: Records = new Map();
      const sound = soundArbiter(records);
      return { connect: () => ({ ...sound, ...fault(sound, records) }), ...(close && { close }) };
    },
  });
}

test.each(casesOf(() => ({})))("a sound arbiter passes: $name", ({ run }) => run());

test.each(FAULTS)("an arbiter that %s fails the case of its rule", async (_, rule, fault) => {
  const cases = casesOf(fault).filter(({ name }) => name.includes(rule));
  expect(cases).toHaveLength(1);
  await expect(cases[0]?.run()).rejects.toThrow(/expected|twice|did not reject/u);
});

test("each case has a fault that it finds", () => {
  const names = casesOf(() => ({})).map(({ name }) => name);
  expect(names.filter((name) => !FAULTS.some(([, rule]) => name.includes(rule)))).toEqual([]);
});

test("a case that fails closes its stage", async () => {
  let closed = 0;
  const [first] = casesOf(
    () => ({ read: () => Promise.reject(new Error("down")) }),
    () => void closed++,
  );
  await expect(first?.run()).rejects.toThrow("down");
  expect(closed).toBe(1);
});
