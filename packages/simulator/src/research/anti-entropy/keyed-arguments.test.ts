/** Wrong arguments of keyed stores and of `AntiEntropy` get an error that names them. */
import { expect, test } from "vitest";
import {
  AntiEntropy,
  KeyedStore,
  keyedStores,
} from "../../../../hearsay/src/entry/anti-entropy.ts";
import { bytes, list, text } from "../../../../hearsay/src/entry/codec.ts";
import { Crowd } from "../../crowd/crowd.ts";
import type { PeerId } from "../../../../hearsay/src/entry/kernel.ts";

function machine(make: unknown): AntiEntropy {
  const crowd = new Crowd({
    seed: 1,
    size: 1,
    tenants: ({ name, peers, oracle }) => [
      new AntiEntropy({ name, peers, sampler: oracle, epoch: 0, make: make as never }),
    ],
  });
  return crowd.tenant(0 as PeerId, 0);
}

function mutate(mutation: unknown): void {
  const stores = machine(keyedStores());
  stores.open("s");
  stores.mutate("s", mutation);
}

const store = () => new KeyedStore({ origin: "a" });
const lists = () => new KeyedStore({ origin: "a", value: list(bytes(9), 9) });
const entry = store().set("k", Uint8Array.of(1));

test.each<[string, RegExp, () => unknown]>([
  ["a string as bytes", /^value: .*Uint8Array/u, () => store().set("k", "hello" as never)],
  ["an array as bytes", /^value:/u, () => store().set("k", [300] as never)],
  ["a string as nested bytes", /^value:/u, () => lists().set("k", ["hello" as never])],
  ["an applied string", /^entry.value:/u, () => store().apply({ ...entry, value: "x" as never })],
  ["a mutation with a string", /^value:/u, () => mutate({ type: "set", key: "k", value: "x" })],
  ["a number as a mutation", /^mutation:/u, () => mutate(5)],
  ["a fraction as a stamp", /^entry.stamp: .*1\.5/u, () => store().apply({ ...entry, stamp: 1.5 })],
  ["an empty origin", /^entry.origin:/u, () => store().apply({ ...entry, origin: "" })],
  ["no make", /^make:/u, () => machine(undefined)],
  ["a make without a result", /^make:/u, () => machine(() => {}).open("s")],
  ["keyedStores as make", /^make: .*Call/u, () => machine(keyedStores).open("s")],
  ["AntiEntropy without options", /^options:/u, () => new AntiEntropy(undefined as never)],
  ["KeyedStore without options", /^options:/u, () => new KeyedStore(undefined as never)],
  ["newest without entries", /^entries:/u, () => KeyedStore.newest(undefined as never)],
  ["newest of numbers", /^entry:/u, () => KeyedStore.newest([1 as never])],
  ["a name as a field", /^value:/u, () => keyedStores({ value: "text" as never })],
  [
    "a one-way checksum",
    /^direction:/u,
    () => keyedStores({ strategy: "checksum", direction: "push" }),
  ],
  ["a misspelled option", /did you mean value/u, () => keyedStores({ valu: text } as never)],
  ["an unknown option", /value, strategy/u, () => keyedStores({ xyz: 1 } as never)],
])("%s is refused", (_, message, call) => {
  expect(call).toThrow(
    expect.objectContaining({ code: "ERR_OPTION", message: expect.stringMatching(message) }),
  );
});

test("a call gets the exception of the program's own code", () => {
  const cause = new TypeError("no disk");
  const stores = machine(() => {
    throw cause;
  });
  expect(() => stores.open("s")).toThrow(expect.objectContaining({ code: "ERR_HANDLER", cause }));
});
