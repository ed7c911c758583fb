import { runInNewContext } from "node:vm";
import { describe, expect, test } from "vitest";
import { jsonEncoding } from "./topic-encoding.ts";

class Hidden {
  readonly #value = 1;
  get value(): number {
    return this.#value;
  }
}

class Point {
  readonly x: number;
  constructor(x: number) {
    this.x = x;
  }
}

describe("JSON as an encoding", () => {
  const json = jsonEncoding<unknown>();

  test.each([
    [{ seats: new Map() }, "value.seats is a Map"],
    [[1, new Set([1])], "value[1] is a Set"],
    [{ a: [{ "b c": Number.NaN }] }, 'value.a[0]["b c"] is NaN'],
    [-Infinity, "value is -Infinity"],
    [{ id: 7n }, "value.id is a bigint"],
    [{ bytes: Uint8Array.of(1) }, "value.bytes is a Uint8Array"],
    [{ late: Promise.resolve(1) }, "value.late is a Promise"],
    [undefined, "value is undefined"],
    [new Error("disk full"), "value is an Error"],
    [{ a: [{ cause: Object.assign(new TypeError("x"), { code: 1 }) }] }, "cause is a TypeError"],
    [[new DOMException("x")], "value[0] is a DOMException"],
    [runInNewContext("({ e: Object.assign(new Error('x'), { code: 1 }) })"), "value.e is an Error"],
    [runInNewContext("[new Map()]"), "value[0] is a Map"],
    [{ at: new Date(Number.NaN) }, "value.at is an invalid Date"],
    [Date.now, "value is a function"],
    [[Object(Number.NaN)], "value[0] is NaN"],
    [{ query: new URLSearchParams("a=1") }, "value.query is a URLSearchParams"],
    [{ headers: new Headers({ a: "1" }) }, "value.headers is a Headers"],
    [{ keys: [1].keys() }, "value.keys is a"],
    [{ shared: new SharedArrayBuffer(1) }, "value.shared is a SharedArrayBuffer"],
    [{ secret: new Hidden() }, "value.secret is a Hidden"],
    [new Point(Number.NaN), "value.x is NaN"],
  ])("refuses what it would lose, with its path: %o", (value, message) => {
    expect(() => json.encode(value)).toThrow(message);
  });

  test.each([
    [{ at: new Date(0) }, { at: "1970-01-01T00:00:00.000Z" }],
    [
      { a: 1, b: undefined, c: [null, true, "x"] },
      { a: 1, c: [null, true, "x"] },
    ],
    [{ own: { toJSON: () => "form" } }, { own: "form" }],
    [Buffer.from("a"), { type: "Buffer", data: [97] }],
    [null, null],
    [{ greet: () => 1, kind: Symbol("x"), list: [1, undefined] }, { list: [1, null] }],
    [new Point(1), { x: 1 }],
    [runInNewContext("({ a: {}, b: [] })"), { a: {}, b: [] }],
    [Object.create(null), {}],
    [Object.assign(new Error("x"), { toJSON: () => "x" }), "x"],
  ])("keeps everything else: %o", (value, read) => {
    expect(json.decode(json.encode(value))).toEqual(read);
  });

  test("says that an object contains itself, as JSON does", () => {
    const round: Record<string, unknown> = {};
    round["self"] = round;
    expect(() => json.encode(round)).toThrow(/circular/i);
  });
});
