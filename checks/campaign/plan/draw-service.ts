/**
 * The service that a seed deploys. Most services are what most users run: one to three instances
 * with default options.
 * @module
 */
import type { Dice } from "./dice.ts";
import { DEFAULT_SERVICE, hasDatabase, ruleOf } from "./plan.ts";
import type { Service } from "./plan.ts";

const FEATURES = ["job", "ticks", "updates", "sessions", "maps", "maps", "sets", "counters"];
const MESSAGING = ["topics", "topics", "presence", "requests"];

export function drawService(seed: number, dice: Dice): Service {
  const common: Service = {
    ...DEFAULT_SERVICE,
    seed,
    size: dice.oneIn(40) ? 12 : dice.pick([1, 2, 2, 2, 3, 3, 3, 3, 4, 5, 5]),
    latencyMs: dice.pick([1, 2, 5, 5, 40, 90]),
    requestMs: dice.pick([500, 1000, 1000, 3000]),
    listMs: dice.pick([0, 0, 4000]),
    dropMs: dice.pick([0, 5000, 5000, 30_000]),
    release: dice.oneIn(6) ? "previous" : "current",
  };
  const hasOptions = dice.oneIn(3);
  const service = dice.oneIn(5) ? gossip(common, hasOptions, dice) : node(common, hasOptions, dice);
  const seeds = service.find === "seeds" ? Math.min(service.size, dice.pick([1, 2, 3, 3])) : 0;
  return { ...service, seeds };
}

function node(common: Service, hasOptions: boolean, dice: Dice): Service {
  const find = dice.pick([
    "seeds",
    "list",
    "list",
    "dns",
    "dns",
    "kubernetes",
    "kubernetes",
    "postgres",
    "postgres",
  ]);
  const databaseMs =
    find === "postgres" || (find === "kubernetes" && dice.oneIn(4)) ? dice.pick([1, 10, 80]) : 0;
  const base = { ...common, find, databaseMs, late: Number(dice.oneIn(10)) };
  const service = hasOptions ? withOptions(base, dice) : base;
  const hasLocks = ruleOf(service) !== "default" && ruleOf(service) !== "all";
  const all = [...FEATURES, ...MESSAGING, ...(hasLocks ? ["locks", "locks"] : [])];
  const drawn = Array.from({ length: service.size > 5 ? 2 : 5 }, () => dice.pick(all));
  return {
    ...service,
    workloads: [...new Set([...drawn, ...(dice.oneIn(20) ? ["aggregate"] : [])])],
  };
}

function withOptions(base: Service, dice: Dice): Service {
  const policies = [
    "default",
    "majority",
    "majority",
    "majority",
    "listed-majority",
    "all",
    "oldest",
    "none",
    "quorum",
    "arbiter",
  ] as const;
  const drawn = hasDatabase(base) ? "default" : dice.pick(policies);
  const policy = drawn === "quorum" && base.size === 1 ? "majority" : drawn;
  const isBare = !hasDatabase(base) && dice.oneIn(2);
  const find = isBare ? dice.pick(["seeds", "seeds", "first", "join"]) : base.find;
  return {
    ...base,
    find,
    policy,
    names: dice.pick(isBare ? ["fixed", "changing"] : ["generated", "fixed"]),
    retired: isBare && find === "seeds" && dice.oneIn(6) ? dice.pick([1, 1, base.size]) : 0,
    // A deployment runs one instance more for a while.
    quorum: policy === "quorum" ? ((base.size + 1) >> 1) + 1 : base.quorum,
    diskMs: dice.pick([0, 0, 1, 20, 150]),
    zones: dice.pick([0, 0, 3]),
    maxCount: dice.pick([0, 0, 0, 16]),
    plain: Number(dice.oneIn(4)),
  };
}

function gossip(common: Service, hasOptions: boolean, dice: Dice): Service {
  const find = dice.pick(["seeds", "seeds", "dns", "kubernetes"]);
  const service: Service = {
    ...common,
    kind: "gossip",
    find,
    size: dice.oneIn(8) ? dice.pick([8, 10, 20]) : common.size,
    listMs: dice.pick([0, 3000, 30_000]),
    page: dice.pick([2, 16, 50]),
    retired: dice.oneIn(8) ? dice.pick([3, 24]) : 0,
    workloads: [
      ...dice.pick([["topics"], ["maps"], ["topics", "maps"]]),
      ...(dice.oneIn(8) ? ["aggregate"] : []),
    ],
  };
  if (!hasOptions) return service;
  const protocol = dice.pick(["plumtree", "plumtree", "plumtree", "push", "pull", "pushpull"]);
  return {
    ...service,
    protocol,
    names: dice.pick(["generated", "fixed"]),
    zones: protocol === "plumtree" ? dice.pick([0, 2, 3]) : 0,
    maxCount: dice.pick([0, 16, 64]),
    maxOrigins: dice.pick([0, 4, 16]),
    tiny: dice.pick([0, 1]),
    plain: dice.pick([0, 1]),
  };
}
