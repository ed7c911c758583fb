import { expect, test } from "vitest";
import type { ApiRequest } from "../server/exchange.ts";
import { valueOfBody } from "./request-values.ts";

function valueOf(text: string): unknown {
  return valueOfBody({ header: () => undefined } as unknown as ApiRequest, Buffer.from(text));
}

test.each(["null", "0", '"text"', '[{"a":1e-7}]', '{"toJSON":1}'])(
  "%s is sent as it came",
  (text) => {
    expect(JSON.stringify(valueOf(text))).toBe(text);
  },
);

test.each(["1e999", `${"9".repeat(300)}.0e99`])(
  "the node sees an infinite number, to refuse it",
  (text) => {
    expect(valueOf(`[${text}]`)).toEqual([Infinity]);
  },
);
