import { expect, test } from "vitest";
import { HearsayError, optionError } from "./errors.ts";

test.each(["x", '"', "\\", "\n", "😀"])("megabytes of %j keep the rest of the message", (unit) => {
  const value = unit.repeat(2_000_000);
  const error = optionError("name", "a short name", value, 'Try "this"');
  expect(error.message).toMatch(/^name: expected a short name, got ".{100}…"\. Try "this"$/);
  expect(error.received === value).toBe(true);
  expect(JSON.stringify(error).length).toBeLessThan(500);
});

test("a long message with short values stays as it is", () => {
  const message = `map "a" ${"has a problem, ".repeat(30)}and so has map "b"`;
  expect(new HearsayError("ERR_STATE", message).message).toBe(message);
});

test("a huge message keeps its beginning and its remedy", () => {
  const { message } = new HearsayError("ERR_STATE", `ring ${"x".repeat(100_000)}: open it`);
  expect(message).toMatch(/^ring x{1,1024} … x{1,1024}: open it$/u);
});

test("the cut reveals neither a password nor much of a secret", () => {
  const secret = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";
  for (const value of [`postgres://app:${"pw.".repeat(40)}@db`, `${"- ".repeat(35)}${secret}`]) {
    const { message } = optionError("name", "a name", `${value} ${"x".repeat(300)}`);
    expect(message).not.toMatch(/pw\.|q0Xn3P\+8y/u);
  }
});
