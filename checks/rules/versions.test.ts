import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { dated, distTag, refusalOf, withRepository, withVersion } from "../../scripts/versions.mjs";
import { root } from "./sources.mjs";

const after = (version: string) => `# Log\n\n## Not yet released\n\n## ${version}, 2020-01-02\n`;

test.each(["", "1", "1.2", "v1.2.3", "01.2.3", "1.2.3-", "1.2.3-01", "1.2.3+a", "patch"])(
  "%j is no version",
  (version) => expect(refusalOf(version, [after("0.0.1")])).toContain("must look like"),
);

test("a release is above the last one", () => {
  const rising = "0.9.0 0.10.0 1.0.0-2 1.0.0-a 1.0.0-a.2 1.0.0-a.10 1.0.0-b 1.0.0 1.0.1-a".split(
    " ",
  );
  for (const [index, last] of rising.entries()) {
    const allowed = rising.filter((version) => refusalOf(version, [after(last)]) === undefined);
    expect(allowed, last).toEqual(rising.slice(index + 1));
  }
});

test("a release needs an open section in one changelog", () => {
  const closed = "## 1.0.0, 2020-01-02\n";
  expect(refusalOf("1.1.0", [closed])).toContain("No changelog has");
  expect(refusalOf("1.1.0", [closed, after("1.0.0")])).toBeUndefined();
  expect(refusalOf("0.1.0", ["## 0.1.0, not yet released\n"])).toBeUndefined();
});

test("every changelog gets the version and the date", () => {
  const date = (text: string) => dated(`# Log\n\n${text}`, "2.0.0", "2021-03-04");
  const head = "# Log\n\n## 2.0.0, 2021-03-04\n\n";
  expect(date("## 0.1.0, not yet released\n\nA\n")).toBe(`${head}A\n`);
  expect(date("## Not yet released\n\nA\n")).toBe(`${head}A\n`);
  const old = "## 1.0.0, 2020-01-02\n";
  expect(date(old)).toBe(`${head}Only the version has changed.\n\n${old}`);
});

test("only our packages get the version, in manifests and in the lock file", () => {
  const lock = (ours: string) => ({
    name: "hearsay",
    version: ours,
    packages: {
      "packages/hearsay": { version: ours },
      bench: {
        name: "@hearsay/bench",
        version: "0.0.0",
        dependencies: { hearsay: ours, b: "1.0.0" },
      },
      "packages/agent": { optionalDependencies: { "@hearsay/lab": ours } },
      "node_modules/b": { version: "1.0.0" },
    },
  });
  const text = withVersion("package-lock.json", JSON.stringify(lock("1.0.0")), "1.0.0", "2.0.0");
  expect(JSON.parse(text)).toEqual(lock("2.0.0"));
  const other = '{"name":"b","version":"1.0.0"}';
  expect(withVersion("b/package.json", other, "1.0.0", "2.0.0")).toBe(other);
});

test("the real lock file keeps its form", () => {
  const text = readFileSync(join(root, "package-lock.json"), "utf8");
  const { version } = JSON.parse(text) as { version: string };
  const changed = withVersion("package-lock.json", text, version, "99.98.97");
  expect(changed).not.toContain(`hearsay": "${version}"`);
  expect(changed.replaceAll("99.98.97", version)).toBe(text);
});

test("texts get the version where they name a pack or an image", () => {
  const text = (ours: string) =>
    `hearsay-agent-${ours}.tgz hearsay-agent:${ours} @hearsay/lab@${ours} before 1.0.1, hearsay@1.0.10`;
  expect(withVersion("a.md", text("1.0.1"), "1.0.1", "2.0.0")).toBe(text("2.0.0"));
});

test("a pack can name its repository, and a pre-release is not the latest", () => {
  expect(JSON.parse(withRepository('{"name":"a"}', "https://example.org/o/r", "p/a"))).toEqual({
    name: "a",
    repository: { type: "git", url: "git+https://example.org/o/r.git", directory: "p/a" },
  });
  expect(["1.0.0", "1.0.0-rc.1"].map(distTag)).toEqual(["latest", "next"]);
});
