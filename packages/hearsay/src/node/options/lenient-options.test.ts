/**
 * Values outside the declared types that JavaScript programs may pass.
 * @module
 */
import { expect, test } from "vitest";
import { resolveKeyedStoreLimits } from "../../../../simulator/src/research/anti-entropy/keyed-store-options.ts";
import { resolveRumorConfig } from "../../gossip/rumor-mongering/config.ts";
import { resolveCrdtLimits } from "../../gossip/crdt/limits.ts";
import { resolvePhiConfig } from "../../gossip/detection/phi-config.ts";
import { resolvePeerSamplingConfig } from "../../gossip/peer-sampling/config.ts";
import { CLOSE_OPTIONS, UPDATE_OPTIONS } from "../../gossip/maps/api/write-options.ts";
import { checkTopics } from "../../cluster/topics/api/delivery-options.ts";
import { resolveNodeOptions } from "./resolve-options.ts";

const CASES: [name: string, resolve: (given: never) => unknown, given: unknown, result: object][] =
  [
    ["phi", resolvePhiConfig, { threshold: "9" }, { threshold: 9 }],
    ["CRDT limits", resolveCrdtLimits, false, resolveCrdtLimits()],
    ["KeyedStore limits", resolveKeyedStoreLimits, null, resolveKeyedStoreLimits()],
    ["peer sampling", resolvePeerSamplingConfig, { removesSilent: 0 }, { removesSilent: 0 }],
    ["rumors", resolveRumorConfig, { resetOnNeed: 0 }, { resetOnNeed: 0 }],
    ["topics", checkTopics, { repair: true }, { repair: true }],
    ["map.close", CLOSE_OPTIONS.resolve, { keepSnapshot: 1 }, { keepSnapshot: 1 }],
    ["map.update", UPDATE_OPTIONS.resolve, { timeoutMs: null }, UPDATE_OPTIONS.defaults],
  ];

test.each(CASES)("%s accepts a value outside its type (case %#)", (_, resolve, given, result) => {
  expect(resolve(given as never)).toMatchObject(result);
});

test("an undefined option of peer sampling gets the value of the preset", () => {
  const config = resolvePeerSamplingConfig({ preset: "cyclon", healing: undefined as never });
  expect(config).toEqual(resolvePeerSamplingConfig({ preset: "cyclon" }));
});

test.each(["recording", "topics", "maps"])("an unknown option of %s is refused", (group) => {
  expect(() => resolveNodeOptions({ name: "a", [group]: { other: 1 } })).toThrow(
    expect.objectContaining({ code: "ERR_OPTION", option: `${group}.other` }),
  );
});

test.each([
  { composition: { streamsOnly: "false" } },
  { advertise: [] },
  { recording: null },
  { applicationVersions: null },
  { maps: { limits: null } },
])("%j is refused with ERR_OPTION", (options) => {
  expect(() => resolveNodeOptions({ name: "a", ...options } as never)).toThrow(
    expect.objectContaining({ code: "ERR_OPTION" }),
  );
});
