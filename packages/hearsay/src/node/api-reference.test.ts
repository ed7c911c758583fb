/**
 * Makes `docs/api.md` of the classes that programs use, their documentation, and the declarations of events.
 * `npx vitest run reference -u` writes it anew.
 * @module
 */
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { eventOf, methodsOf, unionMembersOf } from "./test/class-docs.ts";
import type { DocumentedMethod, DocumentedType } from "./test/class-docs.ts";
import { cell } from "./test/source-docs.ts";

interface Group {
  readonly title: string;
  readonly intro: string;
  /** File and class, each from the library's sources. */
  readonly from: readonly (readonly [path: string, name: string])[];
}

const GROUPS: readonly Group[] = [
  {
    title: "Node",
    intro: "`createNode(options)` returns a `HearsayNode`.",
    from: [["node/node.ts", "HearsayNode"]],
  },
  {
    title: "Keys",
    intro: "`node.keys`. See [security](guides/security.md#keys).",
    from: [["node/methods/node-keys.ts", "NodeKeys"]],
  },
  {
    title: "Reliable channel",
    intro: "`node.channel(name, listener)`. See [channels](channels.md).",
    from: [["cluster/channels/api/reliable-channel.ts", "ReliableChannel"]],
  },
  {
    title: "Presence",
    intro: "`node.presence(room)`. See [presence](guides/members.md#presence).",
    from: [["cluster/presence/api/presence.ts", "Presence"]],
  },
  {
    title: "Topic",
    intro: "`node.topic(name)`. See [topics](topics.md).",
    from: [["gossip/topic/api/topic.ts", "Topic"]],
  },
  {
    title: "Map",
    intro: "`node.map(name)`. See [maps](maps.md).",
    from: [
      ["gossip/maps/api/map.ts", "ReplicatedMap"],
      ["gossip/maps/api/shared-value.ts", "SharedValue"],
    ],
  },
  {
    title: "Set",
    intro:
      "`node.set(name)`. It also has `ready`, `watch`, `changes`, `view`, `close` and `destroy` of a map.",
    from: [["gossip/maps/api/set.ts", "ReplicatedSet"]],
  },
  {
    title: "Counter",
    intro:
      "`node.counter(name)`. It also has `ready`, `watch`, `changes`, `view`, `close` and `destroy` of a map.",
    from: [["gossip/maps/api/counter.ts", "ReplicatedCounter"]],
  },
  {
    title: "State",
    intro: "`node.state`. See [state of members](guides/members.md#member-state).",
    from: [["gossip/scuttlebutt/api/node-state.ts", "NodeState"]],
  },
  {
    title: "Ring",
    intro: "`node.ring(name)`. See [sharding](sharding.md).",
    from: [["coordination/rings/api/ring.ts", "Ring"]],
  },
  {
    title: "Job",
    intro: "`node.single(name, fn)`. See [jobs](jobs.md).",
    from: [["coordination/locks/api/single-job.ts", "SingleJob"]],
  },
  {
    title: "Aggregate",
    intro: "`node.aggregate(name, value)`. See [aggregates](guides/members.md#aggregates).",
    from: [["gossip/aggregation/api/aggregate.ts", "Aggregate"]],
  },
  {
    title: "Serf",
    intro: "`node.serf`. See [Serf](serf.md).",
    from: [["gossip/serf/api/node-serf.ts", "NodeSerf"]],
  },
  {
    title: "Serf: keys",
    intro: "`node.serf.keys` changes the keys of all members.",
    from: [["gossip/serf/api/serf-keys.ts", "SerfKeys"]],
  },
  {
    title: "Gossip node",
    intro: "`createGossip(options)` returns a [`GossipNode`](gossip.md).",
    from: [["gossip/node/api/gossip.ts", "GossipNode"]],
  },
  {
    title: "Virtual cluster",
    intro: "`new VirtualCluster()` of `hearsay/sim`. See [testing](testing.md).",
    from: [["../../simulator/src/programs/virtual-cluster.ts", "VirtualCluster"]],
  },
  {
    title: "Virtual deployment",
    intro:
      "`new VirtualDeployment(cluster, program, options)` of `hearsay/sim`. See [testing deployments](testing.md#deployments).",
    from: [["../../simulator/src/deployments/virtual-deployment.ts", "VirtualDeployment"]],
  },
  {
    title: "Timeline",
    intro:
      "`cluster.timeline`, and the `timeline` of a `TrialError`. Each entry has `at`, `kind`, `type`, `fields` and `text`, and may have `node`, `protocol` and `name`. A message also has `to`, and may have `arrivedAt`, `delayedBy` and `lost`.",
    from: [["../../simulator/src/timeline/cluster-timeline.ts", "ClusterTimeline"]],
  },
  {
    title: "Virtual disk",
    intro: "`cluster.disk(name)`.",
    from: [["../../simulator/src/programs/virtual-disk.ts", "VirtualDisk"]],
  },
  {
    title: "Virtual arbiter",
    intro: "`new VirtualArbiter(cluster)` of `hearsay/sim`. See [testing](testing.md#faults).",
    from: [["../../simulator/src/programs/virtual-arbiter.ts", "VirtualArbiter"]],
  },
  {
    title: "World",
    intro: "`new World(options)` of `hearsay/sim`. See [simulator](simulator.md).",
    from: [["../../simulator/src/world/world.ts", "World"]],
  },
  {
    title: "Links of a virtual network",
    intro: "`links` of a world or a virtual cluster.",
    from: [["../../simulator/src/world/world-links.ts", "WorldLinks"]],
  },
];

/** Each event of a node: file, interface, and fields that the interface inherits. */
const EVENTS: readonly (readonly [path: string, name: string, ...inherited: string[]])[] = [
  ["gossip/swim/events.ts", "ConflictEvent", "member", "reason"],
  ["gossip/swim/events.ts", "ProbedEvent"],
  ["gossip/swim/probing/udp-watch.ts", "UdpBlockedEvent"],
  ["gossip/swim/probing/udp-watch.ts", "UdpRestoredEvent"],
  ["gossip/messaging/events.ts", "MessageEvent"],
  ["gossip/overlay/events.ts", "NeighbourEvent"],
  ["gossip/ordering/ordered.ts", "Skipped"],
  ["gossip/detection/events.ts", "JudgementOf", "detector", "name", "silentMs", "reason"],
  ["node/events/node-events.ts", "MapReadyEvent"],
  ["gossip/bootstrap/api/readiness.ts", "ReadyEvent"],
  ["runtime/events/troubles.ts", "TroubleEvent"],
  ["node/events/node-events.ts", "TenantEvent"],
];

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.map(cell).join(" | ")} |`;
  return [line(head), line(head.map(() => "---")), ...rows.map(line)].join("\n");
}

/** The comments repeat these facts for editors, but the page states them once, at its top. */
const DATES_BECOME_STRINGS = /`Date`|z\.coerce\.date/;
const USUAL_ERRORS = /(?:^|, )`ERR_(?:OPTION|STATE)`(?=$|, `)/g;

function descriptionOf({ meaning, throws }: DocumentedMethod): string {
  const sentences = meaning.replace(" @advanced", "").split(/(?<=\.)\s+(?=[A-Z`])/);
  if (`${meaning} ${throws}`.includes("@advanced")) return `${sentences[0]}<br>_Advanced._`;
  const text = sentences.filter((sentence) => !DATES_BECOME_STRINGS.test(sentence)).join(" ");
  const errors = throws
    .split("; ")
    .map((clause) => clause.replaceAll(USUAL_ERRORS, "").replace(/^, /, ""))
    .filter((clause) => clause !== "");
  return errors.length === 0 ? text : `${text}<br>_Throws_ ${errors.join("; ")}`;
}

const nameOf = ({ call }: DocumentedMethod): string => call.replace(/\(.*/, "");

function section({ title, intro, from }: Group): string {
  const methods = from
    // The last overload of a method is the general one.
    .flatMap(([path, name]) => {
      const declared = methodsOf(`hearsay/src/${path}`, name);
      return Array.from(new Map(declared.map((method) => [nameOf(method), method])).values());
    })
    // A class comes before its base class, so an override hides the inherited method.
    .filter((method, i, all) => all.findIndex((other) => nameOf(other) === nameOf(method)) === i);
  expect(methods.length, `${title} needs documented methods`).toBeGreaterThan(0);
  const rows = methods.map((method) => [`\`${method.call}\``, descriptionOf(method)]);
  return [`## ${title}`, intro, table(["call", "description"], rows)].join("\n\n");
}

function eventRows(): string[][] {
  const ofMembers = unionMembersOf("hearsay/src/gossip/swim/events.ts", "MemberEvent").map(
    ({ type, meaning }) => ({ type, meaning, fields: ["member", "reason", "isSelf"] }),
  );
  const others = EVENTS.map(([path, name, ...inherited]) => {
    const { type, meaning, fields } = eventOf(`hearsay/src/${path}`, name);
    return { type, meaning, fields: [...inherited, ...fields] };
  });
  return [...ofMembers, ...others].map(({ type, fields, meaning }: DocumentedType) => {
    expect(meaning, `event ${type} needs a comment`).not.toBe("");
    const names = fields.filter((field) => field !== "at").map((field) => `\`${field}\``);
    return [`\`${type}\``, names.join(", "), meaning];
  });
}

test("each error code has a comment for editors", () => {
  const codes = unionMembersOf("hearsay/src/core/kernel/errors.ts", "ErrorCode");
  expect(codes.length).toBeGreaterThan(0);
  expect(codes.filter(({ meaning }) => meaning === "")).toEqual([]);
});

test("docs/api.md is made from the sources", async () => {
  const page = `# Methods, events and errors

This page is generated from the doc comments (\`npx vitest run reference -u\`). Your editor and the documentation site (\`npm run site\`) have the types, and the full descriptions of _advanced_ calls. [Options](options.md) are on a separate page.

Besides the errors listed here, a call can throw \`ERR_OPTION\` for an invalid argument, and \`ERR_STATE\` if its node is not running or its object is closed. Values are JSON by default, so a \`Date\` arrives as a string unless a [schema](guides/development.md#types-and-validation) revives it. Requests and channels send bytes unchanged.

${GROUPS.map(section).join("\n\n")}

## Events

\`node.on(type, listener)\`, or \`for await (const event of node.events())\`. An event's \`reason\` is its cause as structured data, and \`node.explainInWords(name)\` describes a member's changes in sentences.

${table(["event", "fields", "when"], eventRows())}

## Errors

Every error is a \`HearsayError\` with a stable \`code\`, and [Troubleshooting](troubleshooting.md) has the cause and remedy of each code. If an option or argument is invalid, the fields \`option\`, \`expected\` and \`received\` have the details.
`;
  await expect(page).toMatchFileSnapshot(
    fileURLToPath(new URL("../../../../docs/api.md", import.meta.url)),
  );
});
