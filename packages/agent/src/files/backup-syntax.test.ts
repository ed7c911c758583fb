import { expect, test } from "vitest";
import { readBackup } from "./backup-format.ts";

const GOOD = '{"key":"a","value":1}';

async function errorOf(line: string): Promise<string> {
  const lines = readBackup([Buffer.from(`${GOOD}\n${line}\n`)]);
  await lines.next();
  return lines.next().then(String, ({ message }: Error) => message);
}

test.each([
  ['{"key":"hidden","value":1,}', "line 2: column 26: expected no comma after the last value"],
  ['  {"key":"hidden" "value":1}', "line 2: column 19: expected a comma after the previous value"],
  ["{'key':'hidden'}", "line 2: column 2: expected double quotes, got single ones"],
  ["{“key”:“hidden”}", "line 2: column 2: expected straight quotes"],
  ['{key:"hidden"}', "line 2: column 2: expected a string in double quotes"],
  ['{"key":"hidden","value":NaN}', "line 2: column 25: expected a string in double quotes"],
  [String.raw`{"key":"C:\hidden"}`, "line 2: column 8: expected \\\\ for a backslash"],
  ['{"key":\u00A0"hidden"}', "line 2: column 8 has a non-breaking space"],
  [`${GOOD},`, "line 2: column 22: expected the end of the line after the object, got a comma"],
  [`${GOOD} hidden`, "line 2: column 23: expected the end of the line after the object"],
  ['{"key":"hidden', "ends inside its object; check whether the file is truncated"],
  ['{"key":"hidden","value":tr', "ends inside its object; check whether the file is truncated"],
  ['{"key":"hidden","value":1', "ends inside its object; check whether the file is truncated"],
  ["```json", "got a Markdown code fence"],
  ["# hidden", "got a comment"],
  ["a,hidden", 'got a line that does not start with "{"'],
])("%s is refused with its place and cause, and is not quoted", async (line, message) => {
  const error = await errorOf(line);
  expect(error).toContain(message);
  expect(error).not.toMatch(/hidden|jq/u);
});

test.each([
  ["{\n}", "continues in the next line; for one object per line, use jq -c"],
  [`${GOOD}${GOOD}`, "column 22: expected a new line before this object; for one object per line"],
  [`[${GOOD}]`, "got an array; for one object per line, use jq -c '.[]'"],
])("jq is the remedy for %j", async (line, message) => {
  expect(await errorOf(line)).toContain(message);
});

test.each([
  ["deeply nested", `{"key":"a","value":${"[".repeat(1_000_000)}`],
  ["long", `{"key":"a","value":"${"x".repeat(2_000_000)}`],
])("a %s line that is truncated is refused like any other", async (_, line) => {
  expect(await errorOf(line)).toMatch(/^line 2: .*expected one complete JSON object/u);
});
