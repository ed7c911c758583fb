import { expect, test } from "vitest";
import { LazyMap, LazySet } from "./lazy-collections.ts";
import { restoreState, saveState } from "./saved.ts";

class Part {
  readonly map = new LazyMap<string, number>();
  readonly otherMap = new LazyMap<string, number>();
  readonly set = new LazySet<string>();
  readonly otherSet = new LazySet<string>();
}

function contentsOf({ map, otherMap, set, otherSet }: Part): unknown[][] {
  return [[...map], [...otherMap], [...set], [...otherSet]];
}

test("a write changes only its own collection", () => {
  const part = new Part();
  part.map.set("a", 1).set("b", 2).delete("a");
  part.set.add("a").add("b").delete("a");
  part.otherMap.clear();
  expect(contentsOf(part)).toEqual([[["b", 2]], [], ["b"], []]);
  expect([part.map.get("b"), part.map.size, part.otherMap.has("b")]).toEqual([2, 1, false]);
});

test("an iteration sees later writes, also after `clear`, as that of a Map does", () => {
  const map = new LazyMap<string, number>().set("a", 1);
  const seen: string[] = [];
  for (const key of map.keys()) {
    if (seen.push(key) > 1) continue;
    map.clear();
    map.set("b", 2);
  }
  expect(seen).toEqual(["a", "b"]);
});

test("restored collections have their contents, and empty ones stay separate", () => {
  const part = new Part();
  part.set.add("a");
  const restored = new Part();
  restoreState(restored, saveState(part));
  restored.map.set("b", 2);
  expect(contentsOf(restored)).toEqual([[["b", 2]], [], ["a"], []]);
});

test("they iterate as a Map and a Set do", () => {
  const [map, set] = [new LazyMap<string, number>(), new LazySet<string>()];
  const visits: unknown[][] = [];
  map.set("b", 1).set("a", 2);
  set.add("b").add("a");
  map.forEach((value, key, own) => visits.push([value, key, own === map]));
  set.forEach((item, key, own) => visits.push([item, key, own === set]));
  expect(visits.join(" ")).toBe("1,b,true 2,a,true b,b,true a,a,true");
  const native = new Set(["b", "a"]);
  for (const view of ["keys", "values", "entries"] as const) {
    expect([...set[view]()]).toEqual([...native[view]()]);
  }
});

test("their tags do not claim the internal slots of a Map or a Set", () => {
  const tags = [new LazyMap(), new LazySet()].map((it) => Object.prototype.toString.call(it));
  expect(tags).toEqual(["[object LazyMap]", "[object LazySet]"]);
});

test.each([
  [
    "LazyMap",
    () =>
      Object.assign(new LazyMap<number, number>(), {
        add(key: number) {
          (this as never as Map<number, number>).set(key, key);
        },
      }),
  ],
  ["LazySet", () => new LazySet<number>()],
])("a %s keeps its order and its iterators through many deletions", (_, make) => {
  const collection = make();
  const churn = (first: number): void => {
    for (let key = first; key < first + 500; key++) {
      collection.add(key);
      if (key % 200 !== 0) collection.delete(key);
    }
  };
  churn(0);
  const keys = collection.keys();
  expect(keys.next().value).toBe(0);
  churn(500);
  collection.delete(400);
  expect([...keys]).toEqual([200, 600, 800]);
});
