/**
 * The trial of Hocuspocus. One instance edits a document that all instances have open, and another
 * instance waits for the edit. The document is stored in a file, and an edit counts as lost if it
 * is missing from the file at the end.
 * @module
 */
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Hocuspocus } from "@hocuspocus/server";
import * as Y from "yjs";
import { Arrivals } from "./graphql-subscriptions.mjs";

const DEBOUNCE_MS = 500;

async function connect({ node, redisPort }) {
  if (node) return (await import("@hearsay/adapters/hocuspocus")).createExtension(node);
  const { Redis } = await import("@hocuspocus/extension-redis");
  return new Redis({ host: "127.0.0.1", port: redisPort });
}

export async function open({ node, redisPort, name }) {
  // The folder is removed after the run. The first instance of each round resets the file to an
  // empty document.
  const file = join(import.meta.dirname, "hocuspocus.storage");
  if (name === "instance-1") writeFileSync(file, Y.encodeStateAsUpdate(new Y.Doc()));
  const load = (document) => {
    Y.applyUpdate(document, readFileSync(file));
    return document;
  };
  // Hocuspocus logs an error each time that the Redis extension skips storing a document.
  console.error = () => {};
  const server = new Hocuspocus({
    debounce: DEBOUNCE_MS,
    maxDebounce: 2 * DEBOUNCE_MS,
    extensions: [await connect({ node, redisPort })],
    onLoadDocument: async ({ document }) => void load(document),
    async onStoreDocument({ document }) {
      writeFileSync(`${file}.${name}`, Y.encodeStateAsUpdate(document));
      renameSync(`${file}.${name}`, file);
    },
  });
  const connection = await server.openDirectConnection("notes");
  const { document } = connection;
  const edits = document.getMap();
  const arrivals = new Arrivals();
  edits.observe(({ keysChanged }) => {
    for (const key of keysChanged) arrivals.add(Number(key));
  });
  return {
    // The transaction's origin imitates a client's connection. An edit through a direct connection
    // would store the document every time.
    edit: (number) => void document.transact(() => edits.set(`${number}`, name), {}),
    receive: (number) => (edits.has(`${number}`) ? "ok" : arrivals.wait(number)),
    stored: () => [...load(new Y.Doc()).getMap().keys()].map(Number),
    close: () => connection.disconnect(),
  };
}

export async function exchange(from, to, number) {
  await from("edit", number);
  return to("receive", number);
}

export async function verify([instance], numbers) {
  await sleep(10 * DEBOUNCE_MS);
  const stored = new Set(await instance("stored"));
  return numbers.filter((number) => !stored.has(number)).length;
}
