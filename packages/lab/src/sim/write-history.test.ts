import { expect, test } from "vitest";
import { WriteHistory } from "./write-history.ts";

const [a, b] = [{ name: "a" }, { name: "b" }];

function scene() {
  const maps = new Map<object, Map<string, number>>([
    [a, new Map()],
    [b, new Map()],
  ]);
  const history = new WriteHistory<{ name: string }>((node, key) => maps.get(node)?.get(key));
  const write = (key: string): number => {
    const number = history.begin(key, "set");
    maps.get(a)?.set(key, number);
    history.acknowledged(key, number, a);
    return number;
  };
  return { history, maps, write };
}

test("a process that had a write and has an older one has lost it", () => {
  const { history, maps, write } = scene();
  write("x");
  write("x");
  history.look([a, b]);
  maps.get(a)?.set("x", 0);
  expect(() => history.look([a, b])).toThrow("a has lost write 1 of key x, and has write 0");
  maps.get(a)?.delete("x");
  expect(() => history.look([a, b])).toThrow("a has lost write 1 of key x, and has nothing");
});

test("in the end all have it, unless all that had it have ended", () => {
  const { history, write } = scene();
  write("x");
  expect(() => history.check([a, b])).toThrow("b has lost write 0 of key x, and has nothing");
  history.look([b]);
  expect(() => history.check([b])).not.toThrow();
});

test("a key that a later write deletes may be gone", () => {
  const { history, maps, write } = scene();
  write("x");
  history.begin("x", "delete");
  maps.get(a)?.delete("x");
  expect(() => history.check([a, b])).not.toThrow();
  expect(history.looks).toBeGreaterThan(0);
});
