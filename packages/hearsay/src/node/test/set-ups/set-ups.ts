/**
 * The ordinary set-ups whose costs are recorded.
 * @see docs/internals/set-up-costs.md
 * @module
 */

export interface SetUp {
  readonly kind: "createNode" | "createGossip";
  readonly title: string;
  /** Where the nodes find each other. Without a source, they have no seeds. */
  readonly source?: "seeds" | "list" | "dns" | "kubernetes" | "postgres";
  /** The hosts in `seeds` or in the list. The default is all hosts. */
  readonly listed?: readonly string[];
  /** Nodes that have no seeds, although the others do. */
  readonly seedless?: readonly string[];
  /** Nodes that have formed a cluster before the measurement. */
  readonly running?: readonly string[];
  /** The measured nodes, which start at the same moment. */
  readonly starting: readonly string[];
  /** Hosts whose process has exited. */
  readonly refusing?: readonly string[];
  /** Hosts that drop all packets. */
  readonly silent?: readonly string[];
}

type Scene = Omit<SetUp, "kind" | "title">;

const ALONE = { starting: ["a"] };
const TOGETHER = { starting: ["a", "b", "c"] };
const JOINING = { running: ["a", "b"], starting: ["c"] };
const ONE_REFUSES = { starting: ["a", "b"], refusing: ["c"] };
const ONE_SILENT = { starting: ["a", "b"], silent: ["c"] };
const ONE_SEED = { source: "seeds", listed: ["a"] } as const;
const THREE_SEEDS = { source: "seeds", listed: ["a", "b", "c"] } as const;

const SCENES = {
  "no seeds, alone": ALONE,
  "one seed that has no seeds, joining": {
    ...ONE_SEED,
    seedless: ["a"],
    running: ["a"],
    starting: ["b"],
  },
  "one seed that has no seeds, together": { ...ONE_SEED, seedless: ["a"], ...TOGETHER },
  "one seed, the node itself": { ...ONE_SEED, ...ALONE },
  "three seeds, together": { ...THREE_SEEDS, ...TOGETHER },
  "three seeds, joining": { ...THREE_SEEDS, running: ["a", "b", "c"], starting: ["d"] },
  "three seeds, one refuses": { ...THREE_SEEDS, ...ONE_REFUSES },
  "three seeds, one is silent": { ...THREE_SEEDS, ...ONE_SILENT },
  "four seeds, two are silent": { source: "seeds", starting: ["a", "b"], silent: ["c", "d"] },
  "a list, alone": { source: "list", ...ALONE },
  "a list, together": { source: "list", ...TOGETHER },
  "a list, one refuses": { source: "list", ...ONE_REFUSES },
  "a list, one is silent": { source: "list", ...ONE_SILENT },
  "a list of four, two are silent": { source: "list", starting: ["a", "b"], silent: ["c", "d"] },
  "DNS, alone": { source: "dns", ...ALONE },
  "DNS, one refuses": { source: "dns", ...ONE_REFUSES },
  "Kubernetes, together": { source: "kubernetes", ...TOGETHER },
  "Kubernetes, joining": { source: "kubernetes", ...JOINING },
  "Kubernetes, one is silent": { source: "kubernetes", ...ONE_SILENT },
  "PostgreSQL, alone": { source: "postgres", ...ALONE },
  "PostgreSQL, together": { source: "postgres", ...TOGETHER },
  "PostgreSQL, joining": { source: "postgres", ...JOINING },
  "PostgreSQL, one is silent": { source: "postgres", ...ONE_SILENT },
} satisfies Record<string, Scene>;

type Title = keyof typeof SCENES;

const OF_GOSSIP_NODES: readonly Title[] = [
  "no seeds, alone",
  "one seed, the node itself",
  "three seeds, together",
  "three seeds, one is silent",
  "a list, one refuses",
  "DNS, alone",
  "Kubernetes, joining",
];

export const SET_UPS: readonly SetUp[] = [
  ...(Object.keys(SCENES) as Title[]).map((title) => setUp("createNode", title)),
  ...OF_GOSSIP_NODES.map((title) => setUp("createGossip", title)),
];

function setUp(kind: SetUp["kind"], title: Title): SetUp {
  return { kind, title, ...SCENES[title] };
}
