/**
 * Finds values that JSON would silently drop, empty or turn into `null`.
 *
 *     value     { when: new Date(), seats: new Map() }
 *     as JSON   `when` is a string, and `seats` is {}   ─▶ "value.seats is a Map"
 *
 * An object with `toJSON` chooses its own representation, and an instance of a class is encoded as
 * its fields. Functions, symbols and `undefined` inside a value are not data: they get JSON's usual
 * treatment, so that an object can have optional fields and methods.
 * @module
 */
import { shortenedValue } from "../../core/kernel/index.ts";

/**
 * The tags of built-in types whose contents JSON loses even if they have fields. Unlike
 * `instanceof`, tags also match across realms, as in Jest.
 */
const LOST_TAG = /^(?:Error|DOMException|(?:Weak)?(?:Map|Set)|Promise|RegExp|\w*ArrayBuffer)$/;

interface Loss {
  /** A description of the lost value, such as `a Map`. */
  readonly what: string;
  /**
   * The path is built while the recursion unwinds, so that no path is built for a value that loses
   * nothing.
   */
  path: string;
}

/** Describes the first lost value and its path, or returns `undefined` if nothing is lost. */
export function lostInJson(value: unknown, path = "value"): string | undefined {
  const loss = findLoss(value);
  return loss && `${shortenedValue(path + loss.path)} is ${loss.what}`;
}

function findLoss(value: unknown): Loss | undefined {
  if (typeof value === "string" || typeof value === "boolean" || value === null) return undefined;
  if (typeof value === "number") return Number.isFinite(value) ? undefined : lossOf(`${value}`);
  if (typeof value !== "object")
    return lossOf(value === undefined ? "undefined" : `a ${typeof value}`);
  if (typeof (value as { toJSON?: unknown }).toJSON === "function") {
    return isInvalidDate(value) ? lossOf("an invalid Date") : undefined;
  }
  if (Array.isArray(value)) return findInArray(value);
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === Object.prototype || prototype === null) return findInFields(value);
  return findInInstance(value, prototype) ?? findInFields(value);
}

function findInPart(part: unknown): Loss | undefined {
  const isData = part !== undefined && typeof part !== "function" && typeof part !== "symbol";
  return isData ? findLoss(part) : undefined;
}

function findInArray(items: readonly unknown[]): Loss | undefined {
  for (let i = 0; i < items.length; i++) {
    const loss = findInPart(items[i]);
    if (loss !== undefined) return below(`[${i}]`, loss);
  }
  return undefined;
}

function findInFields(fields: object): Loss | undefined {
  for (const key in fields) {
    const loss = findInPart((fields as Record<string, unknown>)[key]);
    if (loss === undefined || !Object.hasOwn(fields, key)) continue;
    return below(/^[A-Za-z_$][\w$]*$/.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`, loss);
  }
  return undefined;
}

function findInInstance(value: object, prototype: object): Loss | undefined {
  const tag = tagOf(value);
  if (tag === "Number" || tag === "String" || tag === "Boolean") return findLoss(value.valueOf());
  const isLost =
    value instanceof Error ||
    ArrayBuffer.isView(value) ||
    (tag !== "Object" && LOST_TAG.test(tag)) ||
    (Object.keys(value).length === 0 && hasMembers(prototype));
  if (!isLost) return undefined;
  const name = (value.constructor as { name?: string } | undefined)?.name || tag;
  return lossOf(`${/^(?:[AEIO]|Un)/.test(name) ? "an" : "a"} ${name}`);
}

/**
 * Whether a prototype has methods or getters. An instance that has these but no fields keeps its
 * state where JSON cannot see it. Examples are `Headers`, generators, and classes with `#private`
 * fields.
 */
function hasMembers(prototype: object): boolean {
  const parent = Object.getPrototypeOf(prototype) as object | null;
  // The root of the chain is the `Object.prototype` of some realm, whose members do not count.
  if (parent === null) return false;
  return Reflect.ownKeys(prototype).some((key) => key !== "constructor") || hasMembers(parent);
}

function isInvalidDate(value: object): boolean {
  return "getTime" in value && tagOf(value) === "Date" && Number.isNaN((value as Date).getTime());
}

function tagOf(value: object): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}

function lossOf(what: string): Loss {
  return { what, path: "" };
}

function below(step: string, loss: Loss): Loss {
  loss.path = step + loss.path;
  return loss;
}
