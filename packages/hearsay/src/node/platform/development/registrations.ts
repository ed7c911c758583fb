/**
 * Records which module has added each job, handler, subscriber, watcher and listener to a node, so
 * that a reload replaces them.
 * @module
 */
import type { HearsayNode } from "../../node.ts";
import { intercept } from "../intercept.ts";
import type { Method } from "../intercept.ts";
import { callSiteOf } from "./call-site.ts";
import type { CallSite } from "./call-site.ts";
import { mayBeCached } from "./evaluations.ts";
import type { Evaluation, Evaluations } from "./evaluations.ts";
import { LatestOptions } from "./latest-options.ts";
import { SLOTS } from "./named-slots.ts";
import type { NamedSlot } from "./named-slots.ts";

/** Methods of a node that return an object with listeners of its own. */
const OPENERS = ["topic", "map", "set", "counter", "ring", "presence"] as const;
/** Methods that return an unsubscribe function, an iterator or a presence entry. */
const LISTENERS = [
  "on",
  "once",
  "subscribe",
  "watch",
  "events",
  "messages",
  "changes",
  "results",
  "track",
  Symbol.asyncIterator,
] as const;
/**
 * How long a reloaded module may take to register a job or a channel again, before the node closes
 * that job or channel.
 */
const VACANT_MS = 2000;

interface Tenancy {
  readonly slot: NamedSlot;
  readonly owner: Evaluation | undefined;
}

export class Registrations {
  readonly #evaluations: Evaluations;
  readonly #cluster: string;
  readonly #tenancies = new Map<string, Tenancy>();
  readonly #watched = new WeakSet<object>();
  readonly #options = new LatestOptions();
  /** Prevents nested calls from being recorded, because the node's methods call each other. */
  #isInCall = false;

  /**
   * @param cluster distinguishes calls on this node from identical calls on the nodes of other
   * clusters
   */
  constructor(evaluations: Evaluations, cluster: string) {
    this.#cluster = cluster;
    this.#evaluations = evaluations;
  }

  watch(node: HearsayNode): void {
    this.#watchListeners(node, "node");
    for (const part of ["state", "serf"] as const) {
      try {
        this.#watchListeners(node[part], part);
      } catch {
        // The node's options disable this part.
      }
    }
    for (const method of OPENERS) {
      this.#intercept(node, method, method, (open, args) => {
        const hasEncoding = method === "topic" || method === "map";
        const opened = open(...(hasEncoding ? this.#options.arguments(method, args) : args));
        return this.#watchListeners(opened, `${method} ${nameOf(args)}`);
      });
    }
    for (const method of Object.keys(SLOTS) as (keyof typeof SLOTS)[]) {
      this.#intercept(node, method, method, (open, args, site, owner) => {
        const result = this.#fill(method, open, args, site, owner);
        if (method !== "aggregate") return result;
        return this.#watchListeners(result as object, `aggregate ${nameOf(args)}`);
      });
    }
  }

  #watchListeners(target: object, label: string): object {
    if (this.#watched.has(target)) return target;
    this.#watched.add(target);
    for (const method of LISTENERS) {
      const call = `${label} ${String(method)}`;
      this.#intercept(target, method, call, (add, args, site, owner) => {
        const result = add(...args);
        const undo = (): void => {
          if (typeof result === "function") result();
          else void (result.untrack ?? result.return).call(result);
        };
        const key = [this.#cluster, call, nameOf(args), site.library, site.frames[0]?.file].join(
          "\n",
        );
        owner?.add({ key, mayBeCached: mayBeCached(site), undo });
        return result;
      });
    }
    return target;
  }

  #fill(
    method: keyof typeof SLOTS,
    open: Method,
    args: unknown[],
    site: CallSite,
    owner: Evaluation | undefined,
  ): unknown {
    const key = `${this.#cluster} ${method} ${nameOf(args)}`;
    const known = this.#tenancies.get(key);
    const isKept = known !== undefined && !mayReplace(known.owner, owner, site);
    // Let the node refuse the duplicate name as it does in production, unless the program has freed
    // the name.
    if (isKept && (method === "single" || method === "channel")) return open(...args);
    const freed = (): void => {
      if (this.#tenancies.get(key)?.slot === slot) this.#tenancies.delete(key);
    };
    const slot: NamedSlot = known === undefined || isKept ? SLOTS[method](open, freed) : known.slot;
    const result = slot.fill(args);
    const tenancy = { slot, owner };
    this.#tenancies.set(key, tenancy);
    const undo = (): void => {
      if (this.#tenancies.get(key) !== tenancy) return;
      slot.empty();
      const close = (): void => {
        if (this.#tenancies.get(key) !== tenancy) return;
        freed();
        slot.close();
      };
      setTimeout(close, VACANT_MS).unref();
    };
    owner?.add({ key, mayBeCached: mayBeCached(site), undo });
    return result;
  }

  #intercept(
    target: object,
    method: PropertyKey,
    call: string,
    act: (original: Method, args: any[], site: CallSite, owner: Evaluation | undefined) => unknown,
  ): void {
    intercept(target, method, (original) => {
      const wrapper = (...args: unknown[]): unknown => {
        if (this.#isInCall) return original(...args);
        const site = callSiteOf(wrapper);
        const owner = this.#evaluations.of(site, `${this.#cluster} ${call} ${nameOf(args)}`);
        this.#isInCall = true;
        try {
          return this.#evaluations.outside(() => act(original, args, site, owner));
        } finally {
          this.#isInCall = false;
        }
      };
      return wrapper;
    });
  }
}

/**
 * Whether a call may replace the existing registration of a name. The application may move a name
 * to another module. A package, however, may try names in order to find a free one, so it replaces
 * only what it has registered for an earlier evaluation of the same module.
 */
function mayReplace(
  before: Evaluation | undefined,
  now: Evaluation | undefined,
  { frames, library }: CallSite,
): boolean {
  if (frames.length === 0 || (now !== undefined && before === now)) return false;
  return library === undefined || (now !== undefined && before?.file === now.file);
}

/** The first argument if it is a name, or the name of a definition. */
function nameOf([first]: readonly unknown[]): string {
  if (typeof first === "string") return first;
  return typeof first === "object" && first !== null && "name" in first ? `${first.name}` : "";
}
