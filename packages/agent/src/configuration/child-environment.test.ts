import { expect, test } from "vitest";
import { AGENT_OPTIONS } from "./agent-options.ts";
import * as commandOptions from "./options.ts";
import type { OptionSpec } from "./options.ts";
import { childEnvironment } from "./child-environment.ts";

const ALL = [AGENT_OPTIONS, ...Object.values(commandOptions)].filter(Array.isArray).flat();
const VARIABLES = (ALL as OptionSpec[]).flatMap(({ variable }) => variable ?? []);

test("every variable whose name suggests a secret is hidden, and no other", () => {
  // By name, not by the mark `secret`: this finds an option that lacks the mark.
  const isSecret = (name: string) =>
    /(?:SECRET|TOKEN|ENCRYPT|AUTH|KEY|PASSWORD|DATABASE)$/u.test(name);
  const env = Object.fromEntries(VARIABLES.map((name) => [name, "x"]));
  expect(Object.keys(childEnvironment(env, { hideSecrets: true }))).toEqual(
    Object.keys(env).filter((name) => !isSecret(name)),
  );
});

test("by default, only the cluster's secret and keys are hidden", () => {
  const kept = { HEARSAY_HTTP_TOKEN: "a", SERF_RPC_AUTH: "b", HEARSAY_SECRET_FILE: "c" };
  const env = { ...kept, HEARSAY_SECRET: "d", HEARSAY_ENCRYPT: "e" };
  expect(childEnvironment(env, { hideSecrets: undefined })).toEqual(kept);
  const plain = { HEARSAY_SECRET: "false" };
  expect(childEnvironment(plain, { hideSecrets: undefined })).toEqual(plain);
});

test("Serf's variables and other spellings are hidden, and the program's own secrets stay", () => {
  const env = { SERF_RPC_AUTH: "a", SERF_ENCRYPT_KEY: "b", Hearsay_Secret: "c", DATABASE_URL: "d" };
  expect(childEnvironment(env, { hideSecrets: true })).toEqual({ DATABASE_URL: "d" });
  expect(childEnvironment(env, { hideSecrets: false })).toEqual(env);
});
