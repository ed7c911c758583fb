/**
 * Distinguishes a new evaluation of a module from another call by the same evaluation, and undoes
 * what the old evaluation has registered.
 *
 * A module was evaluated again if its code has changed, or if its top level repeats a call. A loop
 * also repeats a call, but it does so in the asynchronous context of the first call.
 * @see docs/internals/testing.md#hot-reload
 * @module
 */
import asyncHooks from "node:async_hooks";
import fs from "node:fs";
import type { CallSite, Frame } from "./call-site.ts";
import { probe } from "../../../runtime/platform/probes.ts";

/** A job, handler, subscriber or listener that a module has added to a node. */
export interface Registration {
  /** A registration and its replacement have the same key. */
  readonly key: string;
  /**
   * Whether the module may skip the call at its next evaluation and still need the result, as with
   * `globalThis.x ??= …`.
   */
  readonly mayBeCached: boolean;
  readonly undo: () => void;
}

/** One execution of a module's top level, including the functions that it has started. */
export class Evaluation {
  readonly file: string;
  readonly hash: string;
  readonly editedAt: number;
  readonly calls: Set<string> = new Set();
  /** The cluster of each node that this evaluation has created. */
  readonly clusters: string[] = [];
  isReplaced = false;
  #own: Registration[] = [];
  /**
   * Registrations of earlier evaluations, which stay in effect until this evaluation repeats them.
   */
  #inherited: Registration[] = [];

  constructor({ file, hash }: Frame) {
    this.file = file;
    this.hash = hash;
    this.editedAt = probe(() => fs.statSync(file))?.mtimeMs ?? 0;
  }

  add(registration: Registration): void {
    const index = this.#inherited.findIndex(({ key }) => key === registration.key);
    if (index >= 0) this.#inherited.splice(index, 1)[0]?.undo();
    this.#own.push(registration);
  }

  replace(old: Evaluation): void {
    old.isReplaced = true;
    for (const registration of [...old.#inherited.splice(0), ...old.#own.splice(0)]) {
      if (registration.mayBeCached) this.#inherited.push(registration);
      else registration.undo();
    }
  }
}

export class Evaluations {
  /** For each module, the evaluation of each layer. */
  readonly #modules = new Map<string, Map<string, Evaluation>>();
  /** The evaluations that have led to the running code, from the earliest to the latest. */
  readonly #context = new asyncHooks.AsyncLocalStorage<readonly Evaluation[]>();

  /**
   * Returns the evaluation that makes a call, or `undefined` if a request handler makes it.
   * @param call the node's cluster, the method and its name argument
   */
  of({ frames }: CallSite, call: string): Evaluation | undefined {
    const outermost = frames.at(-1);
    if (outermost?.isTopLevel === true) return this.#enter(outermost.file, outermost, call);
    const latest = outermost && this.#context.getStore()?.at(-1);
    return latest?.isReplaced === false ? latest : undefined;
  }

  /**
   * Returns the evaluation for a call that does not originate in the top level of any module, such
   * as a call in a framework's start-up hook.
   */
  ofFunction(caller: Frame, call: string): Evaluation {
    return this.#enter(`${caller.file} function`, { ...caller, isAsync: true }, call);
  }

  /**
   * Runs a function outside the context of any module, because the node's sockets and timers must
   * not inherit that context.
   */
  outside<T>(act: () => T): T {
    return this.#context.exit(act);
  }

  #enter(module: string, frame: Frame, call: string): Evaluation {
    const layers = this.#modules.get(module) ?? new Map<string, Evaluation>();
    this.#modules.set(module, layers);
    const context = this.#context.getStore() ?? [];
    // The context of an awaited function does not reach the loop around it, so the calls that the
    // function makes can only be distinguished by their arguments.
    const key = frame.isAsync ? `${frame.position} ${call}` : frame.position;
    let current = layers.get(frame.layer);
    if (current?.hash !== frame.hash || (current.calls.has(key) && !context.includes(current))) {
      current = new Evaluation(frame);
      for (const [layer, old] of layers) {
        if (layer !== frame.layer && old.editedAt === current.editedAt) continue;
        layers.delete(layer);
        current.replace(old);
      }
      layers.set(frame.layer, current);
    }
    current.calls.add(key);
    const others = context.filter((one) => one !== current && !one.isReplaced);
    this.#context.enterWith([...others, current]);
    return current;
  }
}

/**
 * Whether the caller may cache the result of the call across reloads. A package is always assumed
 * to do so.
 */
export function mayBeCached({ frames, library }: CallSite): boolean {
  return library !== undefined || usesGlobals(frames);
}

/**
 * Whether the source of any frame uses the global object or `hot.data`, which is where application
 * code caches values across reloads.
 */
export function usesGlobals(frames: readonly Frame[]): boolean {
  return frames.some(({ file }) => {
    const source = probe(() => fs.readFileSync(file, "utf8")) ?? "";
    return /\bglobalThis\b|\bglobal(?:\.\w|\[| as )|\bhot\??\.data\b/u.test(source);
  });
}
