import { expect, it } from "vitest";
import { agentConfig, agentSettings, SERF_FLAGS } from "../configuration/agent-settings.ts";
import type { Flags } from "../configuration/option-sources.ts";
import { nodeOptions } from "./node-options.ts";

function optionsOf(flags: Flags) {
  const file = agentConfig(flags, {});
  const settings = agentSettings(flags, {}, file);
  return nodeOptions(settings, { keys: [], secret: undefined, isLocal: false }, file, undefined);
}

it("tries a seed on the agent's own port only with Serf's flags", () => {
  expect(optionsOf({ [SERF_FLAGS]: ["retry-join=10.0.0.1"] }).serf?.ownPortFirst).toBe(true);
  expect(optionsOf({ join: ["10.0.0.1"] }).serf?.ownPortFirst).toBe(false);
});

it("silences the node's process warning, but never waives the secret that discovery needs", () => {
  expect(optionsOf({}).secret).toBe(false);
  expect(optionsOf({ discovery: "dns:app" }).secret).toBeUndefined();
  expect(optionsOf({ database: "postgres://db/app" }).secret).toBeUndefined();
});

it("turns watches off, and keeps the membership options of Serf's flags", () => {
  expect(optionsOf({}).membership).toEqual({});
  expect(optionsOf({ watches: "true" }).membership).toEqual({});
  const flags = { watches: "false", [SERF_FLAGS]: ["broadcast-timeout=2s"] };
  expect(optionsOf(flags).membership).toMatchObject({ watches: false, leaveTimeoutMs: 2000 });
});
