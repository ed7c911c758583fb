/**
 * Makes `docs/options.md` of the interfaces of options, their documentation, and the defaults that a node uses.
 * `npx vitest run reference -u` writes it anew.
 * @module
 */
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { resolveAveragingConfig } from "../gossip/aggregation/protocol/index.ts";
import { resolvePushSumConfig } from "../../../simulator/src/research/aggregation/index.ts";
import { resolveAntiEntropyConfig } from "../gossip/anti-entropy/index.ts";
import { resolveKeyedStoreLimits } from "../../../simulator/src/research/anti-entropy/index.ts";
import { resolveMailConfig } from "../gossip/direct-mail/index.ts";
import { resolvePlumtreeConfig } from "../gossip/plumtree/index.ts";
import { resolveRumorConfig } from "../gossip/rumor-mongering/index.ts";
import { resolveTreeConfig } from "../../../simulator/src/research/broadcast/index.ts";
import { resolveCompositionConfig } from "../core/composition/index.ts";
import { resolveCrdtLimits } from "../gossip/crdt/index.ts";
import { resolveDetectionConfig } from "../gossip/detection/index.ts";
import type { OptionTable } from "../core/kernel/index.ts";
import { MEMBERSHIP_PRESETS } from "../gossip/swim/index.ts";
import type { MembershipConfig } from "../gossip/swim/index.ts";
import { resolveMessagingConfig } from "../gossip/messaging/index.ts";
import { resolveHyParViewConfig } from "../gossip/hyparview/index.ts";
import { resolvePeerSamplingConfig } from "../gossip/peer-sampling/index.ts";
import { RANDOM_LINKS_DEFAULTS } from "../gossip/random-links/index.ts";
import { resolveRequestsConfig } from "../cluster/requests/protocol/index.ts";
import { resolveStateConfig } from "../gossip/scuttlebutt/protocol/index.ts";
import { AGGREGATES_DEFAULTS } from "../gossip/aggregation/api/aggregates-options.ts";
import { DEFAULT_EVENT_BUFFER } from "./options/resolve-options.ts";
import { cell, optionsOf, shown } from "./test/source-docs.ts";
import { PLUMTREE_ON_SOCKETS, SWAPPING } from "../cluster/topics/api/delivery-options.ts";

interface Group {
  readonly title: string;
  readonly intro?: string;
  /** File and interface, each from the library's sources. */
  readonly from: readonly (readonly [path: string, name: string])[];
  /** What a node uses; without it, the comments name the defaults. */
  readonly defaults?: object;
  /** Options that a node sets itself, that have no effect, or that another group explains. */
  readonly without?: readonly string[];
}

const GROUPS: readonly Group[] = [
  {
    title: "createNode",
    from: [
      ["node/options/node-options.ts", "NodeOptions"],
      ["runtime/options/encryption-options.ts", "WireOptions"],
      ["gossip/swim/hooks.ts", "MembershipHooks"],
    ],
  },
  {
    title: "createGossip",
    intro:
      "A [gossip node](gossip.md) also takes `logger`, `seedRetryMs`, and the options of `createNode` from `secret` to `allow`.",
    from: [["gossip/node/api/gossip-options.ts", "GossipOptions"]],
    without: ["logger", "seedRetryMs"],
  },
  { title: "encryption", from: [["runtime/options/encryption-options.ts", "EncryptionOptions"]] },
  {
    title: "membership: timing",
    intro: "Use the same values on every node. The preset sets all of them.",
    from: [["gossip/swim/config.ts", "ClusterOptions"]],
    defaults: MEMBERSHIP_PRESETS.lan,
  },
  {
    title: "membership: limits",
    from: [["gossip/swim/config.ts", "MembershipNodeOptions"]],
    defaults: MEMBERSHIP_PRESETS.lan,
  },
  {
    title: "membership: Lifeguard",
    intro: "[How it works](protocols/lifeguard.md).",
    from: [["gossip/swim/config.ts", "LifeguardOptions"]],
    defaults: MEMBERSHIP_PRESETS.lan,
  },
  {
    title: "membership: healing and history",
    intro: "[How it works](protocols/healing.md).",
    from: [["gossip/swim/config.ts", "HealingOptions"]],
    defaults: MEMBERSHIP_PRESETS.lan,
  },
  {
    title: "composition",
    intro:
      "With `tcpOnly`, the defaults are 1,024 links, 1,024 streams, and 768 streams from one address.",
    from: [["core/composition/config.ts", "CompositionConfig"]],
    defaults: resolveCompositionConfig(),
  },
  {
    title: "messaging",
    from: [["gossip/messaging/config.ts", "MessagingConfig"]],
    defaults: resolveMessagingConfig(),
  },
  {
    title: "requests",
    from: [["cluster/requests/protocol/config.ts", "RequestsConfig"]],
    defaults: resolveRequestsConfig(),
  },
  {
    title: "eventBuffer",
    from: [["runtime/events/emitter.ts", "EventBuffer"]],
    defaults: DEFAULT_EVENT_BUFFER,
  },
  { title: "recording", from: [["core/recording/recorder.ts", "RecordingOptions"]] },
  {
    title: "topics",
    from: [["cluster/topics/api/delivery-options.ts", "TopicsOptions"]],
  },
  {
    title: "topics: plumtree",
    intro:
      "`createNode` uses only `graftAfterMs` and `announceEveryMs`. The other options are for a gossip node's `plumtree`.",
    from: [["gossip/plumtree/config.ts", "PlumtreeConfig"]],
    defaults: resolvePlumtreeConfig(PLUMTREE_ON_SOCKETS),
  },
  {
    title: "topics: randomLinks",
    from: [["gossip/random-links/config.ts", "RandomLinksConfig"]],
    defaults: RANDOM_LINKS_DEFAULTS,
  },
  {
    title: "topics: hyparview",
    from: [["gossip/hyparview/config.ts", "HyParViewConfig"]],
    defaults: resolveHyParViewConfig(SWAPPING),
  },
  {
    title: "topics: repair",
    from: [["gossip/repair/config.ts", "RepairOptions"]],
    without: ["sampler", "overlay"],
  },
  {
    title: "topics: rumor",
    from: [["gossip/rumor-mongering/config.ts", "RumorConfig"]],
    defaults: resolveRumorConfig(),
  },
  {
    title: "topics: mail",
    from: [["gossip/direct-mail/config.ts", "MailConfig"]],
    defaults: resolveMailConfig(),
  },
  { title: "maps", from: [["gossip/maps/api/map-options.ts", "MapsOptions"]] },
  {
    title: "maps: limits",
    intro:
      "The types in `hearsay/crdt` take the same `limits`, and count rejected rows in `refusals`.",
    from: [["gossip/crdt/limits.ts", "CrdtLimits"]],
    defaults: resolveCrdtLimits(),
  },
  {
    title: "maps: antiEntropy",
    from: [["gossip/anti-entropy/config.ts", "AntiEntropyConfig"]],
    defaults: resolveAntiEntropyConfig(),
  },
  {
    title: "state",
    from: [["gossip/scuttlebutt/protocol/config.ts", "StateConfig"]],
    defaults: resolveStateConfig(),
  },
  {
    title: "aggregates",
    from: [["gossip/aggregation/protocol/config.ts", "AveragingConfig"]],
    defaults: resolveAveragingConfig(AGGREGATES_DEFAULTS),
  },
  {
    title: "detection",
    from: [["gossip/detection/config.ts", "DetectionConfig"]],
    defaults: resolveDetectionConfig(),
  },
  {
    title: "detection: phi",
    from: [["gossip/detection/phi-config.ts", "PhiConfig"]],
    defaults: resolveDetectionConfig().phi,
  },
  { title: "serf", from: [["gossip/serf/api/serf-options.ts", "SerfOptions"]] },
  {
    title: "node.subscribe(name, handler, options)",
    from: [
      ["gossip/topic/api/open-topics.ts", "NodeSubscribeOptions"],
      ["gossip/topic/api/topic.ts", "SubscribeOptions"],
      ["runtime/events/subscriptions.ts", "SubscriptionOptions"],
    ],
  },
  {
    title: "node.publish(name, value, options)",
    from: [["gossip/topic/api/open-topics.ts", "NodePublishOptions"]],
  },
  {
    title: "node.topic(name, options)",
    from: [["gossip/topic/api/topic-options.ts", "TopicOptions"]],
  },
  {
    title: "node.map(name, options)",
    from: [["gossip/maps/api/open-options.ts", "MapOptions"]],
  },
  {
    title: "map.set(key, value, options)",
    from: [
      ["gossip/maps/api/write-options.ts", "WriteOptions"],
      ["gossip/maps/api/write-options.ts", "SetOptions"],
    ],
  },
  {
    title: "node.aggregate(name, value, options)",
    from: [["gossip/aggregation/api/aggregates.ts", "AggregateOptions"]],
  },
  {
    title: "node.ring(name, options)",
    from: [["coordination/agreement/api/ring-options.ts", "RingOptions"]],
  },
  {
    title: "ring.owners(key, count, options)",
    from: [["cluster/ownership/preference-lists.ts", "OwnersOptions"]],
  },
  {
    title: "node.request(name, key, value, options)",
    intro: "`requestTo`, `stream` and `streamFrom` take the same options.",
    from: [
      ["runtime/options/request-options.ts", "RequestOptions"],
      ["core/kernel/waiting.ts", "AbortOptions"],
    ],
  },
  {
    title: "node.serf.query(name, payload, options)",
    from: [["gossip/serf/api/call-options.ts", "SerfQueryOptions"]],
  },
  {
    title: "KeyedStore",
    intro: "The option `limits` of a store of `hearsay/anti-entropy`.",
    from: [
      ["../../simulator/src/research/anti-entropy/keyed-store-options.ts", "KeyedStoreLimits"],
    ],
    defaults: resolveKeyedStoreLimits(),
  },
  {
    title: "PeerSampling",
    from: [["gossip/peer-sampling/config.ts", "PeerSamplingConfig"]],
    defaults: resolvePeerSamplingConfig(),
  },
  {
    title: "PushSum",
    from: [["../../simulator/src/research/aggregation/push-sum-config.ts", "PushSumConfig"]],
    defaults: resolvePushSumConfig(),
  },
  {
    title: "SpanningTree",
    from: [["../../simulator/src/research/broadcast/tree-config.ts", "TreeConfig"]],
    defaults: resolveTreeConfig(),
  },
  {
    title: "VirtualCluster",
    from: [["../../simulator/src/programs/virtual-cluster.ts", "VirtualClusterOptions"]],
  },
  {
    title: "trace of a VirtualCluster",
    from: [["../../simulator/src/timeline/cluster-timeline.ts", "TimelineOptions"]],
  },
  {
    title: "timeline.filter(filter)",
    from: [["../../simulator/src/timeline/timeline-filter.ts", "TimelineFilter"]],
  },
  {
    title: "Trial",
    intro:
      "What `runCampaign` and `runTrial` of `hearsay/sim` [test](testing.md#find-faults-that-you-did-not-think-of).",
    from: [["../../simulator/src/campaign/trial.ts", "Trial"]],
  },
  {
    title: "new VirtualDeployment(cluster, program, options)",
    from: [["../../simulator/src/deployments/deployment-options.ts", "DeploymentOptions"]],
  },
  {
    title: "deployment.roll(options)",
    from: [["../../simulator/src/deployments/deployment-options.ts", "RollOptions"]],
  },
  {
    title: "runCampaign(trial, options)",
    from: [
      ["../../simulator/src/campaign/program-campaign.ts", "ProgramCampaignOptions"],
      ["../../simulator/src/campaign/trial-plan.ts", "TrialPlanOptions"],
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
    const used = defaultOf(name, meaning, defaults);
    // After a semicolon, a comment gives the default that applies with another option.
    const value =
      used === undefined ? byDefault : [used, ...byDefault.split("; ").slice(1)].join("; ");
    const type = accepts.replace("a whole number in ", "").replace(/^true or false$/u, "boolean");
    return `| \`${name}\` | ${cell(value)} | ${cell(type)} | ${cell(meaning)} |`;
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

Each heading names the call or the option that takes its group, as in \`createNode({ membership: { … } })\`. Defaults are those of the preset \`lan\`; other presets are named if they differ. A range such as 1..64 accepts whole numbers. A name such as \`tooManyMembers\` is a counter in \`stats().drops\`. This page is generated: \`npx vitest run reference -u\`.

${(await Promise.all(GROUPS.map(section))).join("\n\n")}
`;
  const { failMs } = resolveDetectionConfig({ detector: "gems" });
  expect(page).toContain(`; ${failMs.toLocaleString("en-US")} with \`gems\``);
  const file = fileURLToPath(new URL("../../../../docs/options.md", import.meta.url));
  await expect(page).toMatchFileSnapshot(file);
});
