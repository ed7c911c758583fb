/** docs/troubleshooting.md has one entry for each error and warning code in the packages' sources. */
import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";

const ROOT = new URL("../../", import.meta.url);
const TEST_CODE = /\.test\.ts$|(^|[\\/])test[\\/]/u;
/** Environment variables have the same prefix as warnings, so a warning must be named as a code. */
const CODE = /"(ERR_[A-Z_]+)"|\bcode(?::| =) "(HEARSAY_[A-Z_]+)"/giu;
/** Codes of Node.js and Bun that the sources recognize or imitate. */
const FOREIGN = new Set([
  "ERR_ACCESS_DENIED",
  "ERR_HTTP_REQUEST_TIMEOUT",
  "ERR_INVALID_ARG_TYPE",
  "ERR_MODULE_NOT_FOUND",
  "ERR_POSTGRES_SERVER_ERROR",
  "ERR_TLS_CERT_ALTNAME_INVALID",
]);

function codesInSources(): string[] {
  const packages = readdirSync(new URL("packages/", ROOT), { withFileTypes: true });
  const texts = packages
    .filter((entry) => entry.isDirectory())
    .flatMap(({ name }) => {
      const folder = new URL(`packages/${name}/src/`, ROOT);
      return readdirSync(folder, { recursive: true, encoding: "utf8" })
        .filter((file) => file.endsWith(".ts") && !TEST_CODE.test(file))
        .map((file) => readFileSync(new URL(file, folder), "utf8"));
    });
  const codes = texts.flatMap((text) =>
    Array.from(text.matchAll(CODE), ([, error, warning]) => error ?? warning ?? ""),
  );
  return [...new Set(codes)].filter((code) => !FOREIGN.has(code));
}

test("each code has exactly one entry, and each entry has a code", () => {
  const page = readFileSync(new URL("docs/troubleshooting.md", ROOT), "utf8");
  const entries = Array.from(page.matchAll(/^### (.*)\n\n(.?)/gmu));
  expect(entries.map(([, code]) => code).toSorted()).toEqual(codesInSources().toSorted());
  const empty = entries.filter(([, , first]) => first === "" || first === "#");
  expect(empty.map(([, code]) => code)).toEqual([]);
});
