import { expect, expectTypeOf, test } from "vitest";
import { RequestError } from "../../cluster/requests/api/request-error.ts";
import type { TroubleEvent } from "../../runtime/events/troubles.ts";
import { RecordingError } from "../recording/format.ts";
import { DecodeError } from "./decode-error.ts";
import type { DecodeReason } from "./decode-reason.ts";
import { HearsayError } from "./errors.ts";

function fieldOf(error: unknown): unknown {
  if (!(error instanceof HearsayError)) return "foreign";
  expectTypeOf(error).toExtend<HearsayError>();
  switch (error.code) {
    case "ERR_DATABASE":
      return error.mayHaveRun satisfies boolean;
    case "ERR_TIMEOUT":
    case "ERR_UNANSWERED":
      expectTypeOf(error.mayHaveRun).toEqualTypeOf<boolean | undefined>();
      return error.member satisfies string | undefined;
    case "ERR_DECODE":
      return error.reason satisfies DecodeReason;
    case "ERR_RECORDING":
      return error.line satisfies number;
    case "ERR_KEY":
      // @ts-expect-error This code has no such field.
      return error.mayHaveRun;
    default:
      return error.option;
  }
}

test("after instanceof, an error's code narrows its type to the fields that it has", () => {
  const errors = [
    new HearsayError("ERR_DATABASE", "down"),
    new RequestError("ERR_DATABASE", "down", "b", false),
    new RequestError("ERR_TIMEOUT", "late", "b", true),
    new DecodeError("empty", "empty"),
    new RecordingError(7, "a header", "nothing"),
    new HearsayError("ERR_KEY", "no key"),
    new Error("other"),
  ];
  expect(errors.map(fieldOf)).toEqual([true, false, "b", "empty", 7, undefined, "foreign"]);
});

test("the code narrows the error of a trouble event, and a subclass keeps its own type", () => {
  expectTypeOf(({ error }: TroubleEvent) =>
    error.code === "ERR_DATABASE" ? error.mayHaveRun : "other",
  ).returns.toEqualTypeOf<boolean | "other">();
  expectTypeOf((error: unknown) =>
    error instanceof RequestError ? error : undefined,
  ).returns.toEqualTypeOf<RequestError | undefined>();
});

test("instanceof narrows an Error and any, and still separates the members of a union", () => {
  expectTypeOf((error: Error) =>
    error instanceof HearsayError && error.code === "ERR_DATABASE" ? error.mayHaveRun : "other",
  ).returns.toEqualTypeOf<boolean | "other">();
  expectTypeOf((error: any) =>
    error instanceof HearsayError && error.code === "ERR_DATABASE" ? error.mayHaveRun : "other",
  ).returns.toEqualTypeOf<boolean | "other">();
  expectTypeOf((result: string | HearsayError) =>
    result instanceof HearsayError ? undefined : result,
  ).returns.toEqualTypeOf<string | undefined>();
});
