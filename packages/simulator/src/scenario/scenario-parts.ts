/**
 * A part is a feature that the nodes of a scenario have in addition to membership. Each part has
 * its own checker.
 *
 *     cluster a b maps=on  ──▶  adds the tenants of the part "maps" to every node;
 *                               the part's checker receives every event
 *     maps                 ──▶  the part reports what is wrong after the faults have ended
 *
 * @module
 */
import { HearsayError } from "../../../hearsay/src/core/kernel/index.ts";
import type { DirectoryView, Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import type { Membership } from "../../../hearsay/src/gossip/swim/index.ts";
import type { PartChecker } from "../checkers/checker.ts";
import { Promises } from "../checkers/promises.ts";
import { Scuttlebutt } from "../checkers/scuttlebutt.ts";
import { SecondDetector } from "../checkers/second-detector.ts";
import { Totals } from "../checkers/totals.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { directoryOf } from "../hosted/directory.ts";
import { Detectors } from "../hosted/detectors.ts";
import type { NodeContext } from "../world/node-spec.ts";
import type { ClusterCommand } from "./scenario-command.ts";
import { SharedAggregates } from "../hosted/shared-aggregates.ts";
import { SharedMaps } from "../hosted/shared-maps.ts";
import { SharedTopic } from "../hosted/shared-topic.ts";
import { watchedState } from "../hosted/state-tenants.ts";
import { topicTenants } from "../hosted/topic-tenants.ts";
import type { TopicOverlay } from "../hosted/topic-tenants.ts";
import type { World } from "../world/world.ts";
import type { WorldEvent } from "../world/world-options.ts";

/** The commands that check a part. */
export type ScenarioQuestion = "topics" | "maps" | "state" | "judgements" | "aggregates";

interface ScenarioPart {
  readonly checker: PartChecker;
  /**
   * Returns the part's tenants for a node. The first call of `directory` adds the directory to the
   * node.
   */
  tenants(
    node: string,
    context: NodeContext,
    own: Membership,
    directory: () => DirectoryView,
  ): readonly Tenant[];
  /** Called before the first node starts. */
  began?(world: World): void;
  /**
   * Called when a process of a node starts. `kept` is the data that the node's application had
   * stored.
   */
  started?(node: string, kept: Uint8Array | undefined): void;
  /** Checks an event of a node, and describes the violation, if any. */
  event?(event: WorldEvent): string | undefined;
  /** Whether `ready()` would have resolved for an application on this node. */
  isReady?(node: string): boolean;
  left?(node: string): void;
  /** Returns a description of each problem that remains after the faults have ended. */
  wrong(cluster: Cluster): string[];
  /** The result of the command if nothing is wrong. */
  fine(cluster: Cluster): string;
}

const MISSING_PART: Readonly<Record<ScenarioQuestion, string>> = {
  topics: "the nodes have no topics; enable them as in: cluster a b topics=pubsub",
  maps: "the nodes share no map; enable it as in: cluster a b maps=on",
  state: "the nodes have no state; enable it as in: cluster a b state=on",
  judgements: "the nodes have no detectors; enable them as in: cluster a b detector=gems",
  aggregates: "the nodes have no aggregate; enable it as in: cluster a b aggregates=on",
};

export class ScenarioParts {
  readonly #parts: ReadonlyMap<ScenarioQuestion, ScenarioPart>;
  /** The shared map, if the scenario has one. The commands `set` and `delete` write to it. */
  readonly maps: SharedMaps | undefined;
  readonly #topic: SharedTopic | undefined;

  /** Creates the parts that the command `cluster` enables. */
  constructor({ topics, maps, state, detector, aggregates }: ClusterCommand) {
    this.maps = maps && new SharedMaps(maps);
    const parts = new Map<ScenarioQuestion, ScenarioPart>();
    if (topics === "pubsub") {
      this.#topic = new SharedTopic();
      parts.set("topics", pubSubPart(this.#topic));
    } else if (topics !== undefined) parts.set("topics", plumtreePart(topics));
    if (this.maps !== undefined) parts.set("maps", mapsPart(this.maps));
    if (state === true) parts.set("state", statePart());
    if (detector !== undefined) parts.set("judgements", judgementsPart(new Detectors(detector)));
    if (aggregates === true) parts.set("aggregates", aggregatesPart(new SharedAggregates()));
    this.#parts = parts;
  }

  get checkers(): readonly PartChecker[] {
    return [...this.#parts.values()].map(({ checker }) => checker);
  }

  tenants(node: string, context: NodeContext, own: Membership): readonly Tenant[] {
    let directory: (Tenant & DirectoryView) | undefined;
    const tenants = [...this.#parts.values()].flatMap((part) => {
      return part.tenants(node, context, own, () => (directory ??= directoryOf(context, own)));
    });
    return directory === undefined ? tenants : [directory, ...tenants];
  }

  /**
   * Makes each of these nodes publish a unique value.
   * @throws HearsayError `ERR_STATE` if the nodes have no topics
   */
  publish(nodes: readonly string[], cluster: Cluster): void {
    this.need("topics");
    for (const node of nodes) (this.#topic ?? cluster).publish(node);
  }

  began(world: World): void {
    for (const part of this.#parts.values()) part.began?.(world);
  }

  started(node: string, kept: Uint8Array | undefined): void {
    for (const part of this.#parts.values()) part.started?.(node, kept);
  }

  isReady(node: string): boolean {
    return [...this.#parts.values()].every((part) => part.isReady?.(node) !== false);
  }

  left(node: string): void {
    for (const part of this.#parts.values()) part.left?.(node);
  }

  /** Passes an event to every part, and reports the violations that the parts find. */
  event(event: WorldEvent, report: (message: string, checker: string) => void): void {
    for (const part of this.#parts.values()) {
      const violation = part.event?.(event);
      if (violation !== undefined) report(violation, part.checker.name);
    }
  }

  /**
   * Returns the part that a command refers to.
   * @throws HearsayError `ERR_STATE` if the nodes do not have this part
   */
  need(question: ScenarioQuestion): ScenarioPart {
    const part = this.#parts.get(question);
    if (part === undefined) throw new HearsayError("ERR_STATE", MISSING_PART[question]);
    return part;
  }

  /**
   * Checks a part, and returns the output of the checking command.
   * @throws HearsayError `ERR_STATE` if the nodes do not have this part
   */
  ask(
    question: ScenarioQuestion,
    cluster: Cluster,
    report: (message: string, checker: string) => void,
  ): string[] {
    const part = this.need(question);
    const wrong = part.wrong(cluster);
    const [first] = wrong;
    if (first === undefined) return [part.fine(cluster)];
    report(first, part.checker.name);
    return wrong;
  }
}

function pubSubPart(topic: SharedTopic): ScenarioPart {
  const { checker } = topic;
  return {
    checker,
    tenants: (node, context, _, directory) => [topic.tenant(node, context, directory())],
    began: (world) => topic.began(world),
    isReady: (node) => topic.isReady(node),
    started: (node) => topic.started(node),
    event: (event) => topic.event(event),
    wrong: ({ live }) => checker.missing(live),
    fine: () => {
      const { looks, losses } = checker;
      return `${looks} deliveries, ${losses === 0 ? "none missing" : `${losses} reported as lost`}`;
    },
  };
}

function plumtreePart(overlay: TopicOverlay): ScenarioPart {
  const checker = new Promises();
  return {
    checker,
    tenants: (_, context, own) => topicTenants(overlay, context, own),
    started: (node) => checker.started(node),
    event: (event) => checker.event(event),
    wrong: ({ live }) => {
      const there = new Set(live);
      return checker.missing((node) => there.has(node));
    },
    fine: () => `${checker.looks} deliveries, none missing`,
  };
}

function mapsPart(maps: SharedMaps): ScenarioPart {
  const checker = maps.checker();
  return {
    checker,
    tenants: (node, context, own, directory) => [maps.tenant(node, context, own, directory())],
    began: (world) => maps.began(world),
    isReady: (node) => maps.isReady(node),
    started: (node, kept) => {
      maps.started(node, kept);
      checker.started(node);
    },
    event: ({ node, event }) => {
      maps.event(node, event);
      return checker.event(node, event);
    },
    wrong: ({ live }) => checker.differences(live),
    fine: ({ live }) => `${live.length} ${checker.contents(live)}, all the same`,
  };
}

function statePart(): ScenarioPart {
  const checker = new Scuttlebutt();
  return {
    checker,
    tenants: (node, context, own) => [watchedState(node, context, own, checker)],
    event: (event) => checker.event(event),
    wrong: ({ live, world }) => {
      const there = new Set(live);
      return checker.missing((node) => there.has(node), world.now);
    },
    fine: ({ live }) => `${live.length} nodes read the same of all`,
  };
}

function judgementsPart(detectors: Detectors): ScenarioPart {
  const checker = new SecondDetector(detectors.detector);
  return {
    checker,
    tenants: (node, context, own) => [detectors.tenant(node, context, own)],
    wrong: (cluster) => checker.wrong(cluster, (node) => detectors.judgementsOf(node)),
    fine: ({ live }) => `${live.length} nodes judge as it is`,
  };
}

function aggregatesPart(aggregates: SharedAggregates): ScenarioPart {
  const checker = new Totals(aggregates);
  return {
    checker,
    tenants: (node, context, own) => [aggregates.tenant(node, context, own)],
    began: (world) => aggregates.began(world),
    started: (node) => aggregates.started(node),
    event: ({ event }) => checker.event(event),
    left: (node) => aggregates.left(node),
    wrong: ({ live }) => checker.wrong(live),
    fine: ({ live }) => `${live.length} nodes know what they come to`,
  };
}
