import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { formsOf, givenSecrets, redact, redactRefusedInput } from "./redaction.ts";

const shown = (message: string): string => redactRefusedInput(redact(message, []));

test.each([
  "--config: there is no /etc/hearsay/ProductionCluster/agent.yaml",
  "--secret-file: there is no /run/secrets/hearsay_cluster_secret",
  "/tmp/hearsay-test-aB3xYz/secret:12:3: expected a colon",
  "expected a URL such as postgres://user:password@host:5432/name",
  'HEARSAY_HTTP_TOKEN_FILE: got "web-7d4b9c8f6d-x2k9p.eu-west-1"',
  'no option is called "leaveOnInterruptt"',
  "no key with the fingerprint 0f3a9c27d1e4b856 is installed",
  'expected a whole number, got "999999999999999999999999999"',
])("a message without a secret stays: %s", (message) => {
  expect(shown(message)).toBe(message);
});

test.each([
  ['got "mysql://app:p@ss/word@db/app"', 'got "mysql://app:[hidden]@db/app"'],
  ["host=db password=tiger port=1", "host=db password=[hidden] port=1"],
  ['got "--secrt=two words"; see --help', 'got "--secrt=[hidden]"; see --help'],
])("a secret is recognized by its place: %s", (message, expected) => {
  expect(shown(message)).toBe(expected);
});

test.each(["hex", "base64", "base64url"] as const)("32 random bytes in %s are hidden", (form) => {
  for (let seed = 0; seed < 1000; seed++) {
    const secret = createHash("sha256").update(String(seed)).digest(form);
    expect(shown(`got "${secret}"`)).toBe('got "[hidden]"');
  }
});

test("secrets from flags and variables are hidden whatever their form, but paths are not", () => {
  const args = [
    "--secret",
    "the new sentence,the old sentence",
    "--secret-file=/run/secrets/hearsay",
  ];
  const forms = formsOf(
    givenSecrets(args, { HEARSAY_RPC_AUTH: 'a key with "quotes"', PGPASSWORD: "the" }),
  );
  const message = `the old sentence, ${JSON.stringify('a key with "quotes"')}, the /run/secrets/hearsay`;
  expect(redact(message, forms)).toBe('[hidden], "[hidden]", the /run/secrets/hearsay');
});
