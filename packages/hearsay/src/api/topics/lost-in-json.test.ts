import { describe, expect, test } from "vitest";
import { jsonEncoding } from "./topic-encoding.ts";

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
  ])("keeps everything else: %o", (value, read) => {
    expect(json.decode(json.encode(value))).toEqual(read);
  });

  test("says that an object contains itself, as JSON does", () => {
    const round: Record<string, unknown> = {};
    round["self"] = round;
    expect(() => json.encode(round)).toThrow(/circular/i);
  });
});
