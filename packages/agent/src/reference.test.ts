import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { referencePage } from "./test/reference.ts";

// `npx vitest run reference -u` writes it anew.
it("docs/agent-reference.md is what the program is made from", async () => {
  const file = fileURLToPath(new URL("../../../docs/agent-reference.md", import.meta.url));
  await expect(await referencePage()).toMatchFileSnapshot(file);
});
