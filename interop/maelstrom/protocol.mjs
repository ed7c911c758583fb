// @ts-check
/**
 * The message format of Jepsen's Maelstrom, which has one JSON object per line.
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/protocol.md
 * @module
 */

/** @typedef {{ type: string, msg_id?: number, in_reply_to?: number, [field: string]: any }} Body */
/** @typedef {{ src: string, dest: string, body: Body }} Message */

/** The codes in a message body of the type `error`. */
export const ERROR_CODES = {
  timeout: 0,
  notSupported: 10,
  temporarilyUnavailable: 11,
  malformedRequest: 12,
  crash: 13,
  keyDoesNotExist: 20,
  preconditionFailed: 22,
};

/**
 * Whether a request that failed with this code has had no effect, and never will.
 * @type {(code: number) => boolean}
 */
export const isDefinite = (code) => code !== ERROR_CODES.timeout && code !== ERROR_CODES.crash;

/** @type {(code: number, text: string) => Body} */
export const failure = (code, text) => ({ type: "error", code, text });

/** @type {(message: Message) => string} */
export const lineOf = (message) => `${JSON.stringify(message)}\n`;
