import { expect, test } from "vitest";
import type { Assertions } from "../gate/report.mjs";
import { checkTypedExamples } from "./typed-examples.mjs";

const block = (code: string): string => `\`\`\`js\n${code}\n\`\`\`\n`;

test("a block that does not compile is named, and one without imports has the program before it", async () => {
  const page = [
    'import { createNode } from "hearsay";\nconst node = createNode();',
    "node.members();",
    'node.on("no such event", () => {});',
  ];
  const verdicts: Record<string, boolean> = {};
  const assertions = { that: (holds: boolean, claim: string) => (verdicts[claim] = holds) };
  const pages = new Map([["a.md", page.map(block).join("")]]);
  await checkTypedExamples(pages, assertions as unknown as Assertions);
  expect(verdicts).toEqual({
    "a.md:1 compiles": true,
    "a.md:5 compiles": true,
    "a.md:8 compiles": false,
    "the compiler is content": false,
  });
});
