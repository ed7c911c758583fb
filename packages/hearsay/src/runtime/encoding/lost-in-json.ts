/**
 * Finds what JSON would silently drop, empty or turn into `null`.
 *
 *     { when: new Date(), seats: new Map() }      when: a string      seats: {}      ─▶ "value.seats is a Map"
 *
 * An object with `toJSON` chooses its own form, and an instance of a class travels as its fields. Functions, symbols and
 * `undefined` inside a value are not data: they get JSON's usual treatment, as programs of 0.3 expect.
 * @module
 */
import { shortenedValue } from "../../core/kernel/index.ts";

/** Built-in types whose contents JSON loses even if they have fields. Tags, unlike `instanceof`, also match across realms, as in Jest. */
const LOST_TAG = /^(?:Error|DOMException|(?:Weak)?(?:Map|Set)|Promise|RegExp|\w*ArrayBuffer)$/;

interface Loss {
  /** Such as `a Map`. */
  readonly what: string;
  /** Grows while the search returns, so that a value without a loss builds no path. */
  path: string;
}

/** The first lost value and its path; `undefined` if nothing is lost. */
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

/** An instance without fields, but with methods or getters, keeps its state where JSON cannot see it: `Headers`, a generator, `#private`. */
function hasMembers(prototype: object): boolean {
  const parent = Object.getPrototypeOf(prototype) as object | null;
  // The root is `Object.prototype` of some realm.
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
