import { expect, test } from "vitest";
import { brokenLinks } from "./agent.mjs";

const broken = (markdown: string) => brokenLinks(markdown, ["hearsay", "@hearsay/agent"]);

test("whole addresses and headings of the same page are links that work on the npm page", () => {
  const page = `# A title, with signs!
[a](https://www.npmjs.com/package/hearsay) [b](#a-title-with-signs) [c](https://www.hashicorp.com)`;
  expect(broken(page)).toEqual([]);
});

test.each([
  "[a](docs/maps.md)",
  "[a](../hearsay/README.md)",
  "[a](#nowhere)",
  "[a](http://example.com)",
  "[a](https://www.npmjs.com/package/@hearsay/gone)",
  "[a]: docs/maps.md",
])("%s is not", (link) => {
  expect(broken(link)).toHaveLength(1);
});
