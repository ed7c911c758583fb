#!/usr/bin/env node
// @ts-check
/**
 * A node for Jepsen's Maelstrom: the production node, with standard input and output in place of
 * its sockets.
 *
 *     node.mjs WORKLOAD [BATCH_MS]
 *
 * @see docs/results/maelstrom.md
 * @module
 */
import { createInterface } from "node:readline";
import { nodePorts } from "hearsay/node";
import { HearsayNode } from "hearsay";
import { resolveNodeOptions } from "hearsay/internal";
import { ERROR_CODES, failure, lineOf } from "./protocol.mjs";
import { MaelstromTransport } from "./transport.mjs";
import { WORKLOADS } from "./workloads.mjs";

/** @typedef {import("./protocol.mjs").Body} Body */
/** @typedef {import("./protocol.mjs").Message} Message */

/**
 * Maelstrom makes its final reads 10 s after a partition. With the default intervals, a node may
 * wait longer than that before it retries dead members or its seed.
 */
const RECONNECT_MS = 1000;
const SEED_RETRY_MS = 100;

const [name = "", batch = "0"] = process.argv.slice(2);
const workload = WORKLOADS.get(name) ?? refuse();
const batchMs = /^\d{1,5}$/u.test(batch) ? Number(batch) : refuse();

/** @type {ReturnType<typeof start> | undefined} */
let running;
/**
 * Messages to other nodes are held here until the first message after `init` arrives, because
 * Maelstrom rejects a message to a node that it has not started yet.
 * @type {Message[] | undefined}
 */
let held = [];

for await (const line of createInterface({ input: process.stdin })) void take(line);
process.exit(0);

/** @returns {never} */
function refuse() {
  console.error(`usage: node.mjs ${[...WORKLOADS.keys()].join("|")} [BATCH_MS]`);
  process.exit(2);
}

/** @param {string} line */
async function take(line) {
  /** @type {Message} */
  let message;
  try {
    message = JSON.parse(line);
    if (typeof message.body.type !== "string") throw new TypeError("no type");
  } catch {
    return console.error(`expected a message of Maelstrom, and got: ${line.slice(0, 200)}`);
  }
  const { src, dest, body } = message;
  const reply = await answer(message).catch((error) => failure(ERROR_CODES.crash, error.message));
  if (reply === undefined || body.msg_id === undefined) return;
  write({ src: dest, dest: src, body: { ...reply, in_reply_to: body.msg_id } });
}

/** @type {(message: Message) => Promise<Body | undefined>} */
async function answer({ src, body }) {
  if (body.type === "init") {
    await (running ??= start(body["node_id"], body["node_ids"]));
    return { type: "init_ok" };
  }
  if (running === undefined) return failure(ERROR_CODES.malformedRequest, "expected init first");
  const { transport, handlers } = await running;
  for (const waiting of held ?? []) write(waiting);
  held = undefined;
  if (body.type === "packets") return void transport.receive(src, body["packets"]);
  const handler = Object.hasOwn(handlers, body.type) ? handlers[body.type] : undefined;
  if (handler === undefined) {
    return failure(ERROR_CODES.notSupported, `the workload ${name} has no request "${body.type}"`);
  }
  return { type: `${body.type}_ok`, ...(await handler(body)) };
}

/**
 * @param {string} id
 * @param {string[]} ids
 */
async function start(id, ids) {
  const transport = new MaelstromTransport({
    id,
    ids,
    batchMs,
    send: (dest, packets) => {
      const message = { src: id, dest, body: { type: "packets", packets } };
      if (held === undefined) write(message);
      else held.push(message);
    },
  });
  const options = resolveNodeOptions({
    name: id,
    bind: transport.addressOf(id),
    secret: false,
    seeds: ids
      .slice(0, 1)
      .filter((first) => first !== id)
      .map((first) => transport.addressOf(first)),
    seedRetryMs: SEED_RETRY_MS,
    membership: { reconnectIntervalMs: RECONNECT_MS },
  });
  const node = new HearsayNode(options, { ...nodePorts(), transport: () => transport });
  node.on("trouble", ({ error }) => console.error(`${id}: ${error.message}`));
  const handlers = workload(node, ids.length);
  await node.start();
  return { transport, handlers };
}

/** @param {Message} message */
function write(message) {
  process.stdout.write(lineOf(message));
}
