/**
 * Copies the state of a machine to plain data, and back into a new machine with the same options.
 *
 *     machine ── saveState ──▶ plain data ──▶ file, test ──▶ restoreState ──▶ new machine
 *
 * State is whatever a machine keeps in ordinary fields, including TypeScript's `private` fields.
 * Wiring (options, ports, caches, references to other protocols) belongs in `#private` fields,
 * which `saveState` cannot see and which the new machine's constructor sets again. An object that
 * is reachable on several paths is saved once, and is a single object again after `restoreState`.
 *
 *     in a field                            saved as                    restored
 *     ────────────────────────────────────  ──────────────────────────  ──────────────────────────
 *     a primitive, bytes, an array,         a copy                      as a copy
 *       a plain object, a Map or a Set
 *     a part that the constructor creates   { "@": "part", … }          into the new machine's part
 *     an instance of a `stateClass`         { "@": "Fifo", … }          like a part, or newly made
 *     another object with save and restore  { "@": "plug-in", state }   by that object's `restore`
 *     a function, or a `wiring` object      { "@": "wiring" }           as the new machine has it
 *     a repeat of the nth object            { "@": n }                  as the same object
 *
 * @see docs/internals/recording.md#saved-state
 * @module
 */
import { isBytes } from "./bytes.ts";
import { HearsayError, invariant } from "./errors.ts";
import { LazyMap, LazySet } from "./lazy-collections.ts";

/**
 * Plain data: `undefined`, `null`, booleans, numbers, strings and `Uint8Array`s, and arrays,
 * `Map`s, `Set`s and object literals of these values, without cycles. Only the build that saved a
 * machine's state can interpret it.
 */
export type Saved = unknown;

type Fields = Record<string, unknown>;

interface PlugIn {
  save(): Saved;
  restore(saved: Saved): void;
}

const TAG = "@";
const NUMBER_ARRAYS = { Uint16Array, Int32Array, Uint32Array, Float64Array };

const classNames = new Map<unknown, string>();
const prototypes = new Map<string, object>();
const wired = new WeakSet<object>();

/**
 * Registers a class whose instances a machine creates while it runs. `restoreState` recreates them
 * without calling the constructor, so the class must have no `#private` members.
 */
export function stateClass(name: string, { prototype }: { readonly prototype: object }): void {
  invariant(!prototypes.has(name), `two state classes are named ${name}`);
  classNames.set(prototype, name);
  prototypes.set(name, prototype);
}

/**
 * Marks an object as wiring, so that instances of a `stateClass` can refer to it. A part that the
 * constructor creates must also hold the object in an ordinary field, because `restoreState` takes
 * the object from that field.
 */
export function wiring<T extends object>(value: T): T {
  wired.add(value);
  return value;
}

/** Returns the state of `machine` as plain data. The result shares no objects with the machine. */
export function saveState(machine: object): Saved {
  const numbers = new Map<object, number>();

  function save(value: unknown): Saved {
    if (!isObject(value)) return value;
    const number = numbers.get(value);
    if (number !== undefined) return { [TAG]: number };
    numbers.set(value, numbers.size);
    if (value !== machine && (typeof value === "function" || wired.has(value))) {
      return { [TAG]: "wiring" };
    }
    if (Array.isArray(value)) return Array.from(value, save);
    const prototype: unknown = Object.getPrototypeOf(value);
    const name = classNames.get(prototype);
    if (name === undefined && value !== machine && isPlugIn(value)) {
      return { [TAG]: "plug-in", state: value.save() };
    }
    if (prototype === Object.prototype || prototype === null) {
      if (prototype !== null && !Object.hasOwn(value, TAG) && !Object.hasOwn(value, "__proto__")) {
        return saveFields(value, {});
      }
      // Save the object as a list of entries, because its keys may be user-supplied strings, such
      // as the names of tags.
      const entries = Object.entries(value).map(([key, field]) => [key, save(field)]);
      return { [TAG]: prototype === null ? "dictionary" : "entries", entries };
    }
    if (isMap(value)) return new Map(Array.from(value, ([k, v]) => [save(k), save(v)]));
    if (value instanceof Set || value instanceof LazySet) return new Set(Array.from(value, save));
    if (isBytes(value)) return new Uint8Array(value);
    if (ArrayBuffer.isView(value)) {
      const type = (value as Uint32Array)[Symbol.toStringTag];
      invariant(type in NUMBER_ARRAYS, `a ${type} cannot be saved`);
      return { [TAG]: type, numbers: Array.from(value as Uint32Array) };
    }
    return saveFields(value, { [TAG]: name ?? "part" });
  }

  function saveFields(value: object, copy: Fields): Fields {
    for (const key of Object.keys(value)) copy[key] = save((value as Fields)[key]);
    return copy;
  }

  return save(machine);
}

/**
 * Restores a state that `saveState` returned into `machine`, which must be new and have the same
 * options.
 * @throws HearsayError `ERR_STATE` if the state belongs to a different kind of machine
 */
export function restoreState(machine: object, saved: Saved): void {
  if (!isObject(saved)) throw mismatch("it is not an object");
  const nodes = numbered(saved, []);
  const follow = (node: object): object => {
    const tag = (node as Fields)[TAG];
    if (typeof tag !== "number") return node;
    const target = nodes[tag];
    if (target === undefined) throw mismatch(`it refers to object ${tag} of ${nodes.length}`);
    return target;
  };
  const counterparts = findCounterparts(machine, saved, follow);
  const restored = new Map<object, unknown>();

  function restore(value: Saved): unknown {
    if (!isObject(value)) return value;
    const node = follow(value);
    const known = restored.get(node);
    if (known !== undefined) return known;
    const keep = <T>(object: T): T => (restored.set(node, object), object);
    if (Array.isArray(node)) {
      const array = keep<unknown[]>([]);
      for (const item of node) array.push(restore(item));
      return array;
    }
    if (node instanceof Map) {
      const map = keep(new Map<unknown, unknown>());
      for (const [key, entry] of node) map.set(restore(key), restore(entry));
      return map;
    }
    if (node instanceof Set) {
      const set = keep(new Set<unknown>());
      for (const item of node) set.add(restore(item));
      return set;
    }
    if (isBytes(node)) return keep(new Uint8Array(node));
    const fields = node as Fields;
    const tag = fields[TAG] as string | undefined;
    if (tag === undefined) return restoreFields(fields, keep({}));
    if (tag === "entries" || tag === "dictionary") {
      const object = keep(tag === "entries" ? {} : (Object.create(null) as object));
      for (const [key, field] of fields["entries"] as [string, Saved][]) {
        Object.defineProperty(object, key, { ...ORDINARY, value: restore(field) });
      }
      return object;
    }
    if (Object.hasOwn(NUMBER_ARRAYS, tag)) {
      return keep(new NUMBER_ARRAYS[tag as "Uint32Array"](fields["numbers"] as number[]));
    }
    const counterpart = counterparts.get(node);
    if (counterpart === undefined) {
      const prototype = prototypes.get(tag);
      if (prototype !== undefined) return restoreFields(fields, keep(Object.create(prototype)));
      throw mismatch(`this machine lacks a ${tag} with { ${Object.keys(node).slice(1).join()} }`);
    }
    keep(counterpart);
    if (tag === "plug-in") (counterpart as PlugIn).restore(fields["state"]);
    else if (tag !== "wiring") {
      // Never overwrite plain data, because it may be a constant that other machines share.
      if (isPlainData(counterpart)) throw mismatch(`this machine has data in place of a ${tag}`);
      overwrite(fields, counterpart as Fields);
    }
    return counterpart;
  }

  function restoreFields(fields: Fields, object: Fields): Fields {
    for (const key of Object.keys(fields)) if (key !== TAG) object[key] = restore(fields[key]);
    return object;
  }

  /**
   * Overwrites all fields of `object`, including those that the saved state lacks, because a file
   * omits fields that are `undefined`.
   */
  function overwrite(fields: Fields, object: Fields): void {
    const unknown = Object.keys(fields).find((key) => key !== TAG && !Object.hasOwn(object, key));
    if (unknown !== undefined) throw mismatch(`this machine has no field ${unknown}`);
    for (const key of Object.keys(object)) object[key] = restore(fields[key]);
  }

  restored.set(saved, machine);
  overwrite(saved as Fields, machine as Fields);
}

const ORDINARY = { writable: true, enumerable: true, configurable: true };

/** Lists the saved objects in the order in which `saveState` numbered them. */
function numbered(value: Saved, nodes: object[]): object[] {
  if (!isObject(value)) return nodes;
  const fields = value as Fields;
  const tag = fields[TAG];
  if (typeof tag === "number") return nodes;
  nodes.push(value);
  if (isBytes(value) || tag === "plug-in") return nodes;
  if (typeof tag === "string" && Object.hasOwn(NUMBER_ARRAYS, tag)) return nodes;
  if (value instanceof Map) {
    for (const [key, entry] of value) numbered(entry, numbered(key, nodes));
  } else if (Array.isArray(value) || value instanceof Set) {
    for (const item of value) numbered(item, nodes);
  } else if (tag === "entries" || tag === "dictionary") {
    for (const [, field] of fields["entries"] as [string, Saved][]) numbered(field, nodes);
  } else for (const key of Object.keys(fields)) numbered(fields[key], nodes);
  return nodes;
}

/** Pairs saved objects with the objects that the new machine has in the same places. */
function findCounterparts(
  machine: object,
  saved: object,
  follow: (node: object) => object,
): Map<object, object> {
  const counterparts = new Map<object, object>([[saved, machine]]);
  const taken = new Set<object>([machine]);
  const pair = (value: Saved, own: unknown): void => {
    if (!isObject(value) || !isObject(own)) return;
    const node = follow(value);
    if (counterparts.has(node)) return;
    const tag = (node as Fields)[TAG] as string | undefined;
    const isWiring = typeof own === "function" || wired.has(own);
    if (isWiring !== (tag === "wiring")) return;
    const name = classNames.get(Object.getPrototypeOf(own));
    if (!isWiring && (name !== undefined || prototypes.has(tag ?? ""))) {
      // A frozen instance is a constant that other machines share.
      if (name !== tag || taken.has(own) || Object.isFrozen(own)) return;
    }
    counterparts.set(node, own);
    taken.add(own);
  };
  // The loop also visits the pairs that it adds.
  for (const [node, own] of counterparts) {
    const tag = (node as Fields)[TAG];
    if (tag === "wiring" || tag === "plug-in" || isBytes(node)) continue;
    if (node instanceof Map && isMap(own)) {
      for (const [key, entry] of own) pair(node.get(key), entry);
    } else for (const key of Object.keys(own)) pair((node as Fields)[key], (own as Fields)[key]);
  }
  return counterparts;
}

function isObject(value: unknown): value is object {
  return (typeof value === "object" && value !== null) || typeof value === "function";
}

function isPlainData(value: object): boolean {
  return [Object.prototype, Array.prototype, null].includes(Object.getPrototypeOf(value));
}

function isMap(value: object): value is Map<unknown, unknown> {
  return value instanceof Map || value instanceof LazyMap;
}

function isPlugIn(value: Partial<PlugIn>): value is PlugIn {
  return typeof value.save === "function" && typeof value.restore === "function";
}

function mismatch(reason: string): HearsayError {
  const advice = "restore it into a new machine with the same class, options and hearsay version";
  return new HearsayError("ERR_STATE", `cannot restore the saved state: ${reason}; ${advice}`);
}
