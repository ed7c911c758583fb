// @ts-check
/**
 * The messages of Jepsen's Maelstrom: one JSON object in each line.
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/protocol.md
 * @module
 */

/** @typedef {{ type: string, msg_id?: number, in_reply_to?: number, [field: string]: any }} Body */
/** @typedef {{ src: string, dest: string, body: Body }} Message */

/** Codes of the body `error`. After the first two, the request has surely had no effect. */
export const ERROR_CODES = { notSupported: 10, malformedRequest: 12, crash: 13 };

/** @type {(message: Message) => string} */
export const lineOf = (message) => `${JSON.stringify(message)}\n`;
