/**
 * A snapshot of a machine's state, from which another machine with the same options can continue.
 *
 *     machine ── save ──▶ plain data ──▶ file, test, another process ──▶ restore ──▶ fresh machine
 *
 * Each part has its `save` and `restore` beside its fields, and only it reads what it saves. Saved
 * data is never changed afterwards: a machine copies values that it will change, and may share
 * those that it never changes (messages, reasons).
 * @see docs/decisions/0011-state-is-written-by-its-owner.md
 * @module
 */

/**
 * Plain data: `undefined`, `null`, booleans, numbers, text, `Uint8Array`s, and arrays, `Map`s,
 * `Set`s and literal objects of them, without cycles. A literal object always has the same fields,
 * even if undefined; data with variable keys is a `Map`.
 */
export type Saved = unknown;
