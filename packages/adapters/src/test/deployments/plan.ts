/** What a seed of the deployment campaign does. */
import type { VirtualDeployment } from "hearsay/sim";
import { rngOfSeed } from "../../../../simulator/src/time/seed.ts";

type Deploy = (app: VirtualDeployment, plan: Plan) => Promise<void>;

/** Instances that start together are also replaced in larger batches. */
const batchOf = ({ size, start }: Plan) => (start === "together" ? { batch: size >> 1 || 1 } : {});

export const DEPLOYMENTS = {
  rolling: (app, plan) => app.roll(batchOf(plan)),
  "rolling without surge": (app, plan) => app.roll({ surge: false, ...batchOf(plan) }),
  Recreate: (app) => app.recreate(),
  "blue-green": (app) => app.blueGreen(),
  "node drain": (app) => app.drain(),
  "scaling out and in": (app, { size }) => app.scale(size + 3).then(() => app.scale(size)),
  "scaling 3→20→3": (app) => app.scale(20).then(() => app.scale(3)),
  "scaling to zero": async (app, { size }) => {
    await app.scale(0);
    await app.scale(1);
    await app.scale(size);
  },
  "crash loop": (app) => app.crashLoop(),
  "restart of all": (app) => app.restartAll(),
  "PM2 reload": (app) => app.reload(),
} satisfies Record<string, Deploy>;

export const KINDS = Object.keys(DEPLOYMENTS) as (keyof typeof DEPLOYMENTS)[];
export const ENDS = ["close", "sigterm", "sigkill"] as const;
const STARTS = ["together", "slowly"] as const;
const DISCOVERIES = ["prompt", "late", "stale", "failing"] as const;
export const DATABASE_FAULTS = [
  "outage",
  "pause",
  "refused machines",
  "cut-off machines",
  "slowness",
  "lost replies",
  "late commits",
  "reordered commits",
] as const;

export type DatabaseFault = (typeof DATABASE_FAULTS)[number];

/** A cell of the campaign's table. */
export interface Cell {
  readonly kind: keyof typeof DEPLOYMENTS;
  readonly end: (typeof ENDS)[number];
  readonly size: number;
}

export interface Plan extends Cell {
  readonly start: (typeof STARTS)[number];
  /** Without it, the database is the provider. */
  readonly discovery?: (typeof DISCOVERIES)[number];
  readonly reportsExits: boolean;
  /** Of the job and the scheduled task. Without it, they have the default. */
  readonly policy?: "all" | "majority";
  /** The faults of the database, if the application has one. */
  readonly database?: readonly DatabaseFault[];
  /** Whether all instances are killed at once before the deployment, or after it. */
  readonly killsAll?: "before" | "after";
  /** After the deployment, all instances but the one at this position are partitioned one by one. Then it crashes. */
  readonly strands?: number;
}

function cellsOf(kinds: readonly Cell["kind"][], sizes: readonly number[]): Cell[] {
  return sizes.flatMap((size) => kinds.flatMap((kind) => ENDS.map((end) => ({ kind, end, size }))));
}

const OF_ANY_SIZE = KINDS.filter((kind) => kind !== "scaling 3→20→3");
const SMALL_CELLS = cellsOf(OF_ANY_SIZE, [1, 2, 3, 5]);
/** Each costs as much time as up to a hundred small cells. */
const LARGE_CELLS = [...cellsOf(["scaling 3→20→3"], [3]), ...cellsOf(OF_ANY_SIZE, [30])];
export const CELLS = [...SMALL_CELLS, ...LARGE_CELLS];

/** So many consecutive seeds run every small cell. */
export const ROUND = SMALL_CELLS.length;
/** One seed of so many runs a large cell instead. It has no factor in common with `ROUND`, so no small cell is starved. */
export const LARGE_EVERY = 499;

function cellOf(seed: number): Cell {
  if (seed % LARGE_EVERY !== 0) return SMALL_CELLS.at((seed - 1) % ROUND)!;
  // 4 has no factor in common with the number of large cells, so all get their turn.
  return LARGE_CELLS[(4 * (seed / LARGE_EVERY)) % LARGE_CELLS.length]!;
}

export function planOf(seed: number, { kind, end, size } = cellOf(seed)): Plan {
  const rng = rngOfSeed(seed);
  const start = STARTS[rng.below(STARTS.length)]!;
  const discovery = DISCOVERIES[rng.below(DISCOVERIES.length)]!;
  const reportsExits = rng.below(3) > 0;
  // Without reports of exits, an explicit majority waits for an operator after SIGKILL.
  const isMajority = rng.below(2) === 0 && (reportsExits || end !== "sigkill");
  const plan = { kind, end, size, start, discovery, reportsExits };
  if (isMajority) return { ...plan, policy: "majority" };
  return rng.below(4) === 0 ? { ...plan, policy: "all" } : plan;
}

/** So many consecutive seeds strand each of three instances. */
export const STAGGERED_ROUND = 3;

/** One crash of three instances may lose nothing, whatever partitions came before. */
export function staggeredPlanOf(seed: number): Plan {
  const kind = OF_ANY_SIZE[seed % OF_ANY_SIZE.length]!;
  const plan = planOf(seed, { kind, end: "close", size: 3 });
  return { ...plan, policy: "majority", strands: (seed - 1) % STAGGERED_ROUND };
}

/** With a database, so many consecutive seeds run every deployment. The seed chooses how instances end. */
export const DATABASE_ROUND = OF_ANY_SIZE.length;

export function databasePlanOf(seed: number): Plan {
  // This step goes to the next deployment and to the next size.
  const small = SMALL_CELLS.at((seed * (DATABASE_ROUND + 1) * ENDS.length) % ROUND)!;
  const { kind, size } = seed % LARGE_EVERY === 0 ? cellOf(seed) : small;
  const rng = rngOfSeed(seed);
  const end = ENDS[rng.below(ENDS.length)]!;
  const start = STARTS[rng.below(STARTS.length)]!;
  const killsAll = rng.below(2) === 0 ? "before" : "after";
  const database = DATABASE_FAULTS.filter(() => rng.below(2) === 0);
  // A platform that reports exits, such as Kubernetes, may stay the provider.
  const reportsExits = rng.below(3) === 0;
  return {
    kind,
    end,
    size,
    start,
    reportsExits,
    database,
    killsAll,
    ...(reportsExits && { discovery: "prompt" }),
  };
}

export function describePlan(plan: Plan): string {
  const {
    kind,
    size,
    end,
    start,
    discovery = "the database's",
    reportsExits,
    policy = "by default",
    database,
  } = plan;
  const platform = `${discovery} discovery that reports ${reportsExits ? "" : "no "}exits`;
  const rest =
    database === undefined
      ? `policy ${policy}`
      : `all killed ${plan.killsAll}, faults: ${database.join(", ") || "none"}`;
  return `${kind} of ${size} by ${end}, starting ${start}, with ${platform}, ${rest}`;
}
