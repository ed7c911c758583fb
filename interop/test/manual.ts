/** The blocks of docs/advanced/arbiters.md, so that tests run what users copy. */
import { readFileSync } from "node:fs";

export function blockOfManual(language: "sql" | "yaml"): string {
  const page = readFileSync(new URL("../../docs/advanced/arbiters.md", import.meta.url), "utf8");
  const block = page.split(`\`\`\`${language}\n`)[1]?.split("```")[0];
  if (block === undefined) throw new Error(`docs/advanced/arbiters.md has no block of ${language}`);
  return block;
}
