/**
 * A plan is a service and the steps of its operator, as lines of text. The first line names what
 * differs from the defaults, and a step that is impossible when its time comes is skipped, so every
 * subset of a plan's steps is a plan too.
 *
 *     service size=2 find=list workloads=job,ticks seed=7
 *     run 8000
 *     restart m1
 *
 * @see docs/campaigns.md#plans
 * @module
 */
import { parseStep } from "./step.ts";

export const CHOICES = {
  kind: ["node", "gossip"],
  /** With `first`, the first machine has no seeds. With `join`, the others call `node.join()`. */
  find: ["seeds", "list", "dns", "kubernetes", "postgres", "first", "join"],
  /** A `changing` name is configured, and new for each process. */
  names: ["generated", "fixed", "changing"],
  policy: ["default", "majority", "listed-majority", "all", "oldest", "none", "quorum", "arbiter"],
  protocol: ["plumtree", "push", "pull", "pushpull"],
  release: ["current", "previous"],
} as const;

type Choices = { readonly [Name in keyof typeof CHOICES]: (typeof CHOICES)[Name][number] };

const NUMBERS = {
  seed: 1,
  /** The instances at the start, on the machines `m1`, `m2` and so on. */
  size: 3,
  /** How many of the first machines are seeds or are on the list. 0 means `size`. */
  seeds: 0,
  /** Further configured addresses, which are silent because their machines no longer exist. */
  retired: 0,
  /** The greatest one-way latency. The least is a quarter of it. */
  latencyMs: 2,
  /** The mean time between two requests to the service. With 0, only `call` steps make calls. */
  requestMs: 1000,
  /** How long DNS and Kubernetes need to list an instance, and to drop it. */
  listMs: 0,
  dropMs: 5000,
  /** The entries in one page of a gossip node's list. */
  page: 50,
  /** The time of a disk access. With 0, the nodes save no snapshots. */
  diskMs: 0,
  /** The latency of the database. With 0, there is a database only for `find=postgres`. */
  databaseMs: 0,
  /** The members that the policy `quorum` demands. */
  quorum: 2,
  zones: 0,
  /** The option `repair` of topics. 0 leaves a limit at its default. */
  maxCount: 0,
  maxOrigins: 0,
  /** With 1, a gossip node has tiny views and queues. */
  tiny: 0,
  /** With 1, an instance opens its rings only at the step `open`. */
  late: 0,
  /** With 1, the nodes have `secret: false`. */
  plain: 0,
};

export interface Service extends Choices, Readonly<typeof NUMBERS> {
  readonly workloads: readonly string[];
}

export interface Plan {
  readonly service: Service;
  readonly steps: readonly string[];
}

export const DEFAULT_SERVICE: Service = {
  kind: "node",
  find: "seeds",
  names: "generated",
  policy: "default",
  protocol: "plumtree",
  release: "current",
  ...NUMBERS,
  workloads: [],
};

/** Lines are separated by line breaks or semicolons, and `#` starts a comment. */
export function parsePlan(text: string): Plan {
  const [first = "", ...steps] = text
    .replaceAll(/#.*/gu, "")
    .split(/[\n;]/u)
    .map((line) => line.trim())
    .filter((line) => line !== "");
  steps.forEach(parseStep);
  const [verb, ...settings] = first.split(/ +/u);
  if (verb !== "service") throw new Error(`a plan starts with "service", not with "${first}"`);
  return { service: { ...DEFAULT_SERVICE, ...Object.fromEntries(settings.map(settingOf)) }, steps };
}

export function formatPlan({ service, steps }: Plan): string {
  const settings = Object.entries(service)
    .filter(([name, value]) => value !== DEFAULT_SERVICE[name as keyof Service])
    .map(([name, value]) => `${name}=${String(value)}`);
  return [["service", ...settings].join(" "), ...steps, ""].join("\n");
}

function settingOf(setting: string): [name: string, value: unknown] {
  const [name = "", value = ""] = setting.split("=");
  const refusal = (expected: readonly string[]): Error =>
    new Error(`"${setting}" is no setting of a service; expected ${expected.join(", ")}`);
  if (!Object.hasOwn(DEFAULT_SERVICE, name)) throw refusal(Object.keys(DEFAULT_SERVICE));
  if (name === "workloads") return [name, value.split(",").filter(Boolean)];
  if (name in NUMBERS) {
    if (/^\d+$/u.test(value)) return [name, Number(value)];
    throw refusal(["a whole number"]);
  }
  const choices: readonly string[] = CHOICES[name as keyof Choices];
  if (choices.includes(value)) return [name, value];
  throw refusal(choices);
}

export function firstMachines({ size }: Service): string[] {
  return Array.from({ length: size }, (_, i) => `m${i + 1}`);
}

/** Whether the addresses are configured once, so that they need not name every instance. */
export function isStatic({ find }: Service): boolean {
  return find !== "dns" && find !== "kubernetes" && find !== "postgres";
}

/** The machines that the configuration names. */
export function seedMachines(service: Service): string[] {
  const count = service.find === "first" || service.find === "join" ? 1 : service.seeds;
  return isStatic(service) ? firstMachines(service).slice(0, count || undefined) : [];
}

export function hasDatabase({ find, databaseMs }: Service): boolean {
  return find === "postgres" || databaseMs > 0;
}

/** What decides who acts for the service's rings. */
export function ruleOf(service: Service): Service["policy"] | "database" {
  return service.policy === "default" && hasDatabase(service) ? "database" : service.policy;
}

/** Whether the program passes only what it must: a secret, and how to find the other instances. */
export function hasDefaultOptions(service: Service): boolean {
  const options = ["names", "policy", "protocol", "diskMs", "zones", "tiny", "plain"] as const;
  return [...options, ...(["maxCount", "maxOrigins"] as const)].every(
    (name) => service[name] === DEFAULT_SERVICE[name],
  );
}

export function hasNoSeeds({ find }: Service, machine: string): boolean {
  return find === "join" || (find === "first" && machine === "m1");
}
