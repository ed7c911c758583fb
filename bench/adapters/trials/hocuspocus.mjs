/**
 * Hocuspocus: one instance edits a document that all have open, and another one waits for the edit. A file is the storage, and an
 * edit is lost if the file lacks it at the end.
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
  // The folder is removed after the run. The first instance of a round begins with an empty file.
  const file = join(import.meta.dirname, "hocuspocus.storage");
  if (name === "instance-1") writeFileSync(file, Y.encodeStateAsUpdate(new Y.Doc()));
  const load = (document) => {
    Y.applyUpdate(document, readFileSync(file));
    return document;
  };
  // Hocuspocus logs each store that the Redis extension skips.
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
    // The origin stands for a client's connection. A direct connection would store after each edit.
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
