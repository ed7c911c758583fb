/**
 * Makes `docs/options.md` of the interfaces of options, their documentation, and the defaults that a node uses.
 * `npx vitest run reference -u` writes it anew.
 * @module
 */
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { resolveAveragingConfig } from "../aggregation/index.ts";
import { resolvePushSumConfig } from "../aggregation/research/index.ts";
import { resolveAntiEntropyConfig } from "../anti-entropy/index.ts";
import { resolveKeyedStoreLimits } from "../anti-entropy/research/index.ts";
import {
  resolveMailConfig,
  resolvePlumtreeConfig,
  resolveRumorConfig,
} from "../broadcast/index.ts";
import { resolveTreeConfig } from "../broadcast/research/index.ts";
import { resolveCompositionConfig } from "../composition/index.ts";
import { resolveCrdtLimits } from "../crdt/index.ts";
import { resolveDetectionConfig } from "../detection/index.ts";
import type { OptionTable } from "../kernel/index.ts";
import { MEMBERSHIP_PRESETS } from "../membership/index.ts";
import type { MembershipConfig } from "../membership/index.ts";
import { resolveMessagingConfig } from "../messaging/index.ts";
import {
  resolveHyParViewConfig,
  resolvePeerSamplingConfig,
  RANDOM_LINKS_DEFAULTS,
} from "../overlay/index.ts";
import { resolveRequestsConfig } from "../requests/index.ts";
import { resolveStateConfig } from "../state/index.ts";
import { AGGREGATES_DEFAULTS } from "./aggregates/aggregates.ts";
import { DEFAULT_EVENT_BUFFER } from "./options/resolve-options.ts";
import { cell, optionsOf, shown } from "./test/source-docs.ts";
import { PLUMTREE_ON_SOCKETS, SWAPPING } from "./topics/delivery-options.ts";

interface Group {
  readonly title: string;
  readonly intro?: string;
  /** File and interface, each from the library's sources. */
  readonly from: readonly (readonly [path: string, name: string])[];
  /** What a node uses; without it, the comments name the defaults. */
  readonly defaults?: object;
  /** Options that a node sets itself. */
  readonly without?: readonly string[];
}

const GROUPS: readonly Group[] = [
  {
    title: "createNode",
    from: [
      ["runtime/options/node-options.ts", "NodeOptions"],
      ["runtime/options/encryption-options.ts", "WireOptions"],
      ["membership/hooks.ts", "MembershipHooks"],
    ],
  },
  { title: "encryption", from: [["runtime/options/encryption-options.ts", "EncryptionOptions"]] },
  {
    title: "membership: timing",
    intro: "The same on every node. The preset sets them all.",
    from: [["membership/config.ts", "ClusterOptions"]],
    defaults: MEMBERSHIP_PRESETS.lan,
  },
  {
    title: "membership: limits",
    from: [["membership/config.ts", "MembershipNodeOptions"]],
    defaults: MEMBERSHIP_PRESETS.lan,
  },
  {
    title: "membership: Lifeguard",
    intro: "[How it works](protocols/lifeguard.md).",
    from: [["membership/config.ts", "LifeguardOptions"]],
    defaults: MEMBERSHIP_PRESETS.lan,
  },
  {
    title: "membership: healing and history",
    intro: "[How it works](protocols/healing.md).",
    from: [["membership/config.ts", "HealingOptions"]],
    defaults: MEMBERSHIP_PRESETS.lan,
  },
  {
    title: "composition",
    intro: "With `tcpOnly` the defaults are 1,024 links, 1,024 streams, and 768 of one address.",
    from: [["composition/config.ts", "CompositionConfig"]],
    defaults: resolveCompositionConfig(),
  },
  {
    title: "messaging",
    from: [["messaging/config.ts", "MessagingConfig"]],
    defaults: resolveMessagingConfig(),
  },
  {
    title: "requests",
    from: [["requests/config.ts", "RequestsConfig"]],
    defaults: resolveRequestsConfig(),
  },
  {
    title: "eventBuffer",
    from: [["runtime/events/emitter.ts", "EventBuffer"]],
    defaults: DEFAULT_EVENT_BUFFER,
  },
  { title: "recording", from: [["recording/recorder.ts", "RecordingOptions"]] },
  { title: "topics", from: [["runtime/topics/delivery-options.ts", "TopicsOptions"]] },
  {
    title: "topics: plumtree",
    from: [["broadcast/plumtree/config.ts", "PlumtreeConfig"]],
    defaults: resolvePlumtreeConfig(PLUMTREE_ON_SOCKETS),
  },
  {
    title: "topics: randomLinks",
    from: [["overlay/random-links/config.ts", "RandomLinksConfig"]],
    defaults: RANDOM_LINKS_DEFAULTS,
  },
  {
    title: "topics: hyparview",
    from: [["overlay/hyparview/config.ts", "HyParViewConfig"]],
    defaults: resolveHyParViewConfig(SWAPPING),
  },
  {
    title: "topics: repair",
    from: [["broadcast/repair/config.ts", "RepairOptions"]],
    without: ["sampler", "overlay"],
  },
  {
    title: "topics: ordered",
    from: [["broadcast/order/config.ts", "OrderOptions"]],
    without: ["topics"],
  },
  {
    title: "topics: rumor",
    from: [["broadcast/rumor/config.ts", "RumorConfig"]],
    defaults: resolveRumorConfig(),
  },
  {
    title: "topics: mail",
    from: [["broadcast/mail/config.ts", "MailConfig"]],
    defaults: resolveMailConfig(),
  },
  { title: "maps", from: [["runtime/maps/map-options.ts", "MapsOptions"]] },
  {
    title: "maps: limits",
    intro:
      "Also the option `limits` of the types in `hearsay/crdt`, which count refusals in `refusals`.",
    from: [["crdt/limits.ts", "CrdtLimits"]],
    defaults: resolveCrdtLimits(),
  },
  {
    title: "maps: antiEntropy",
    from: [["anti-entropy/config.ts", "AntiEntropyConfig"]],
    defaults: resolveAntiEntropyConfig(),
  },
  { title: "state", from: [["state/config.ts", "StateConfig"]], defaults: resolveStateConfig() },
  {
    title: "aggregates",
    from: [["aggregation/config.ts", "AveragingConfig"]],
    defaults: resolveAveragingConfig(AGGREGATES_DEFAULTS),
  },
  {
    title: "detection",
    from: [["detection/config.ts", "DetectionConfig"]],
    defaults: resolveDetectionConfig(),
  },
  {
    title: "detection: phi",
    from: [["detection/phi-config.ts", "PhiConfig"]],
    defaults: resolveDetectionConfig().phi,
  },
  { title: "serf", from: [["runtime/serf/serf-options.ts", "SerfOptions"]] },
  {
    title: "node.topic(name, options)",
    from: [["runtime/topics/topic-options.ts", "TopicOptions"]],
  },
  {
    title: "node.map(name, options)",
    from: [["runtime/maps/open-options.ts", "MapOptions"]],
  },
  {
    title: "map.set(key, value, options)",
    from: [
      ["runtime/maps/write-options.ts", "WriteOptions"],
      ["runtime/maps/write-options.ts", "SetOptions"],
    ],
  },
  {
    title: "node.aggregate(name, value, options)",
    from: [["runtime/aggregates/aggregates.ts", "AggregateOptions"]],
  },
  {
    title: "node.ring(name, options)",
    from: [["runtime/ownership/ring-options.ts", "RingOptions"]],
  },
  {
    title: "node.request(name, key, value, options)",
    intro: "Also of `requestTo`, `stream` and `streamFrom`.",
    from: [
      ["runtime/requests/request-options.ts", "RequestOptions"],
      ["kernel/waiting.ts", "AbortOptions"],
    ],
  },
  {
    title: "node.serf.query(name, payload, options)",
    from: [["runtime/serf/call-options.ts", "SerfQueryOptions"]],
  },
  {
    title: "KeyedStore",
    intro: "The option `limits` of a store of `hearsay/anti-entropy`.",
    from: [["anti-entropy/research/keyed-store-options.ts", "KeyedStoreLimits"]],
    defaults: resolveKeyedStoreLimits(),
  },
  {
    title: "PeerSampling",
    from: [["overlay/sampling/config.ts", "PeerSamplingConfig"]],
    defaults: resolvePeerSamplingConfig(),
  },
  {
    title: "PushSum",
    from: [["aggregation/research/push-sum-config.ts", "PushSumConfig"]],
    defaults: resolvePushSumConfig(),
  },
  {
    title: "SpanningTree",
    from: [["broadcast/research/tree-config.ts", "TreeConfig"]],
    defaults: resolveTreeConfig(),
  },
  {
    title: "Trial",
    intro:
      "What `runCampaign` and `runTrial` of `hearsay/sim` [test](testing.md#find-faults-that-you-did-not-think-of).",
    from: [["sim/campaign/trial.ts", "Trial"]],
  },
  {
    title: "runCampaign(trial, options)",
    from: [
      ["sim/campaign/program-campaign.ts", "ProgramCampaignOptions"],
      ["sim/campaign/trial-plan.ts", "TrialPlanOptions"],
    ],
  },
];

/** The options of an interface, each with its row in the smallest table of the file that has them all. */
async function describe([path, name]: Group["from"][number]) {
  const options = optionsOf(`hearsay/src/${path}`, name);
  const exported: object = await import(fileURLToPath(new URL(`../${path}`, import.meta.url)));
  const tables = Object.entries(exported)
    .filter(([key]) => key.endsWith("_OPTIONS"))
    .map(([, table]) => (table as OptionTable<Record<string, unknown>>).rows)
    .filter((rows) => options.every((option) => option.name in rows));
  const [rows] = tables.toSorted((a, b) => Object.keys(a).length - Object.keys(b).length);
  return options.map((option) => Object.assign(option, { accepts: rows?.[option.name]?.expected }));
}

async function section({ title, intro, from, defaults, without = [] }: Group): Promise<string> {
  const all = (await Promise.all(from.map(describe))).flat();
  const options = all.filter(({ name }) => !without.includes(name));
  const rows = options.map(({ name, meaning, byDefault = "", accepts = "" }) => {
    expect(meaning, `${title}.${name} needs a comment`).not.toBe("");
    const value = defaultOf(name, meaning, defaults) ?? byDefault;
    return `| \`${name}\` | ${cell(value)} | ${cell(accepts)} | ${cell(meaning)} |`;
  });
  const table = [
    "| option | default | accepts | meaning |",
    "| --- | --- | --- | --- |",
    ...rows,
  ].join("\n");
  return [`## ${title}`, ...(intro === undefined ? [] : [intro]), table].join("\n\n");
}

function defaultOf(
  name: string,
  meaning: string,
  defaults: object | undefined,
): string | undefined {
  if (defaults === undefined || !Object.hasOwn(defaults, name)) return undefined;
  const value: unknown = Reflect.get(defaults, name);
  if (typeof value === "object" || value === undefined) return undefined;
  if (defaults !== MEMBERSHIP_PRESETS.lan) return shown(value, meaning);
  const others = (["wan", "local"] as const).flatMap((preset) => {
    const other = MEMBERSHIP_PRESETS[preset][name as keyof MembershipConfig];
    return other === value ? [] : [`${preset} ${shown(other, meaning)}`];
  });
  return [shown(value, meaning), ...others].join("; ");
}

test("docs/options.md is made from the options", async () => {
  const page = `# Options

All options of \`createNode({ name, membership: { … }, … })\`, each group with the name of its option. Defaults are those of the preset \`lan\`; other presets are named if they differ. A name such as \`tooManyMembers\` is a counter in \`stats().drops\`. This page is generated: \`npx vitest run reference -u\`.

${(await Promise.all(GROUPS.map(section))).join("\n\n")}
`;
  const file = fileURLToPath(new URL("../../../../docs/options.md", import.meta.url));
  await expect(page).toMatchFileSnapshot(file);
});
