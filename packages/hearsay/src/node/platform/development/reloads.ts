/**
 * When a development server evaluates a module again, gives the module its previous node, with the
 * node's members and maps.
 * @see docs/guides/development.md
 * @module
 */
import type { HearsayNode } from "../../node.ts";
import type { NodeOptions } from "../../options/node-options.ts";
import { optionError } from "../../../core/kernel/index.ts";
import { testRunName } from "../auto/test-run.ts";
import { intercept } from "../intercept.ts";
import { describeOptions } from "../option-description.ts";
import { callSiteOf } from "./call-site.ts";
import type { CallSite } from "./call-site.ts";
import { Evaluations, usesGlobals } from "./evaluations.ts";
import type { Evaluation } from "./evaluations.ts";
import { Registrations } from "./registrations.ts";
import { VARIABLES } from "../../../runtime/platform/probes.ts";

/**
 * The key of the process-wide state, which is kept on the global object because Next.js also
 * reloads this library. On a node, the same key is a marker for adapters.
 */
const RELOADS = Symbol.for("hearsay.reloads");

interface KeptNode {
  readonly node: HearsayNode;
  readonly options: string;
  /**
   * The number of `start()` calls that are still expected: one for each evaluation that got the
   * node.
   */
  starts: number;
  /**
   * The latest evaluation that got the node, and how many nodes that evaluation had created before.
   */
  owner: Evaluation;
  position: number;
}

/**
 * Returns the hot-reload state of the process. Returns `undefined` outside of development and with
 * `HEARSAY_HOT_RELOAD=false`, and no call stack is read in that case. Vite and Next.js set
 * `NODE_ENV`.
 * @throws HearsayError `ERR_OPTION`
 */
export function reloads(): Reloads | undefined {
  if (VARIABLES["NODE_ENV"] !== "development") return undefined;
  const setting = VARIABLES["HEARSAY_HOT_RELOAD"] || "true";
  if (setting === "false" || setting === "0") return undefined;
  if (setting !== "true" && setting !== "1") {
    throw optionError("HEARSAY_HOT_RELOAD", "true or false", setting);
  }
  // Hot reload is off in tests: Vitest evaluates modules as Vite does, but a test resets modules in
  // order to get a new node.
  if (testRunName({ env: VARIABLES, script: process.argv[1], cwd: "" }) !== "") return undefined;
  return ((globalThis as { [RELOADS]?: Reloads })[RELOADS] ??= new Reloads());
}

export class Reloads {
  readonly #evaluations = new Evaluations();
  /**
   * The key consists of the module that created the node, the cluster, and the index of the call
   * among the module's calls for that cluster.
   */
  readonly #kept = new Map<string, KeptNode>();

  /**
   * @param create creates the node. If the options have changed, it receives the node that is being
   * replaced.
   */
  node(
    options: Partial<NodeOptions>,
    create: (replaced?: HearsayNode) => HearsayNode,
  ): HearsayNode {
    const site = callSiteOf(this.node);
    const [caller] = site.frames;
    if (caller === undefined) return create();
    const cluster = clusterOf(options);
    const call = `${cluster} createNode ${options.name}`;
    const owner = this.#evaluations.of(site, call) ?? this.#evaluations.ofFunction(caller, call);
    const key = `${owner.file} ${cluster} ${owner.clusters.filter((one) => one === cluster).length}`;
    const position = owner.clusters.push(cluster) - 1;
    const [known, described] = [this.#kept.get(key), describeOptions(options)];
    if (known?.options === described) {
      Object.assign(known, { starts: known.starts + 1, owner, position });
      return known.node;
    }
    const replaced = (known ?? this.#abandoned(owner, position, site))?.node;
    const node = this.#evaluations.outside(() => create(replaced));
    this.#keep(key, { node, options: described, starts: 1, owner, position }, replaced?.close());
    this.#watch(node, cluster);
    return node;
  }

  /** A call of `sharedNode()` may be the first sign that its module was evaluated again. */
  shared(node: HearsayNode): void {
    const site = callSiteOf(this.shared);
    if (site.frames.length === 0) return;
    this.#evaluations.of(site, "sharedNode");
    this.#watch(node, clusterOf({}));
  }

  /** Runs code that belongs to no module. */
  outside<T>(act: () => T): T {
    return this.#evaluations.outside(act);
  }

  /**
   * Returns the node that the module created at this position before an edit changed the cluster. A
   * function that is called again can look like a reload, and a cached node is still in use. Both
   * cases return `undefined`, so that a node of another cluster is not closed.
   */
  #abandoned(owner: Evaluation, position: number, { frames }: CallSite): KeptNode | undefined {
    const old = [...this.#kept.values()].find(
      (kept) =>
        kept.owner.isReplaced && kept.owner.file === owner.file && kept.position === position,
    );
    if (old === undefined || usesGlobals(frames)) return undefined;
    const isDirect = frames.some(({ isTopLevel, isAsync }) => isTopLevel && !isAsync);
    return isDirect || old.owner.hash !== owner.hash ? old : undefined;
  }

  #watch(node: HearsayNode, cluster: string): void {
    if (RELOADS in node) return;
    Object.defineProperty(node, RELOADS, { value: true });
    new Registrations(this.#evaluations, cluster).watch(node);
  }

  /** @param closed resolves when the replaced node, which may use the same port, has closed */
  #keep(key: string, kept: KeptNode, closed: Promise<void> | undefined): void {
    const { node } = kept;
    const forget = (): void => {
      if (this.#kept.get(key) === kept) this.#kept.delete(key);
    };
    this.#kept.set(key, kept);
    let started: Promise<void> | undefined;
    intercept(node, "start", (start) => () => {
      if (kept.starts === 0) return start();
      kept.starts--;
      started ??= this.outside(async () => {
        try {
          if (closed !== undefined) await closed;
          await start();
        } catch (error) {
          forget();
          throw error;
        }
      });
      return started;
    });
    for (const method of ["close", "leave", "stop"]) {
      intercept(
        node,
        method,
        (end) =>
          (...args) => (forget(), end(...args)),
      );
    }
  }
}

/** Describes the options that decide which cluster a node joins. */
function clusterOf(options: Partial<NodeOptions>): string {
  const {
    cluster = VARIABLES["HEARSAY_CLUSTER"],
    label,
    secret,
    encryption,
    seeds,
    discovery,
  } = options;
  return describeOptions([cluster, label, secret, encryption, seeds, discovery]);
}
