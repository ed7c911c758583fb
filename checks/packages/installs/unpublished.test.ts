/** hearsay is not on npm yet. An install by name would fail, or fetch a stranger's package. */
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { root } from "../../rules/sources.mjs";

const INSTALL = String.raw`\b(?:p?npm|yarn|bun|deno)(?: global)? (?:i|install|add|dlx)|\$\{install\}`;
/** The name with no version, or with one that only a registry resolves. */
const NAME = String.raw`(?:hearsay|@hearsay/\w+)(?:@(?:[\d^~][\w.]*|latest|next))?(?![\w@/-]|\.\w)`;
const FROM_REGISTRY = [
  new RegExp(String.raw`(?:${INSTALL})(?: +[^\s\x60&;|]+)*? +["']?${NAME}`, "u"),
  /\b(?:npx|bunx) (?:-\S+ )*(?:@hearsay\/|hearsay@)/u,
  /(?:\bnpm:|npmjs\.com\/package\/|unpkg\.com\/|esm\.sh\/|jsdelivr\.net\/npm\/)@?hearsay\b/u,
  // An example is no workspace, so npm would look for these dependencies in the registry.
  /^examples\/.*"@?hearsay[^"]*": "(?!file:)/u,
];

const needsRegistry = (line: string): boolean => FROM_REGISTRY.some((one) => one.test(line));

test.each([
  "npm i hearsay",
  "install it with: npm install --global @hearsay/agent.",
  "`${install} @hearsay/lab`",
  'pnpm add express "hearsay@^1.2.3"',
  "npm install hearsay@$REPO @hearsay/adapters",
  "npx --yes @hearsay/agent demo",
  "[hearsay](https://www.npmjs.com/package/hearsay)",
  'examples/a/package.json:3: "hearsay": "1.2.3"',
])("%s needs the registry", (line) => {
  expect(needsRegistry(line)).toBe(true);
});

test.each([
  "npm install --allow-git=root hearsay@$REPO @hearsay/agent@$REPO",
  "npm install --global @hearsay/agent@file:hearsay-1.2.3.tgz hearsay-1.2.3.tgz",
  "npm install express && npx hearsay members",
])("%s does not need the registry", (line) => {
  expect(needsRegistry(line)).toBe(false);
});

test("no page, message, example or deployment gets hearsay from a registry", () => {
  const args = ["grep", "-nI", "--untracked", "hearsay", "--", "*.md", ".", ":!checks"];
  const lines = execFileSync("git", args, { cwd: root, encoding: "utf8", maxBuffer: 64 << 20 });
  expect(lines.split("\n").filter((line) => needsRegistry(line))).toEqual([]);
});
