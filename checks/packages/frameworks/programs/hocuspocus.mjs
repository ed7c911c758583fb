/**
 * Tests three Hocuspocus servers with real clients and shared storage. Edits, awareness and
 * stateless messages reach the other servers, and only one server stores a change.
 * @module
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import { createExtension } from "@hearsay/adapters/hocuspocus";
import { HocuspocusProvider, HocuspocusProviderWebsocket } from "@hocuspocus/provider";
import { Hocuspocus, Server } from "@hocuspocus/server";
import { WebSocket } from "ws";
import * as Y from "yjs";
import { startNodes, until } from "./support/nodes.mjs";

// Version 2 of the provider reads `localStorage` when it loads, and Node.js warns a tick later.
await setImmediate();
const complaints = [];
console.error = (...words) => complaints.push(words);
process.on("warning", (warning) => warning.name.startsWith("Hearsay") && complaints.push(warning));

let saved;
const stores = [];

/** Builds a new document from text, as the Hocuspocus transformers do from stored JSON. */
function build(text) {
  const document = new Y.Doc();
  document.getText().insert(0, text);
  return document;
}

async function startServer(node) {
  const configuration = {
    quiet: true,
    stopOnSignals: false,
    // With this long debounce, a document is stored only when a connection closes.
    debounce: 3_600_000,
    maxDebounce: 3_600_000,
    extensions: [createExtension(node)],
    async onLoadDocument({ document, documentName }) {
      if (documentName === "built") return build("from text");
      if (saved !== undefined) Y.applyUpdate(document, saved);
      return undefined;
    },
    async onStoreDocument({ document }) {
      saved = Y.encodeStateAsUpdate(document);
      stores.push(document.getText().toString());
    },
    async onStateless({ document, payload }) {
      document.broadcastStateless(payload);
    },
  };
  if (typeof Server !== "function") {
    const server = new Hocuspocus({ ...configuration, address: "127.0.0.1", port: 0 });
    await server.listen();
    return { server, instance: server, port: server.address.port };
  }
  const server = new Server(configuration);
  await once(server.httpServer.listen(0, "127.0.0.1"), "listening");
  return { server, instance: server.hocuspocus, port: server.address.port };
}

/** Connects a client, and resolves when the client has synchronized the document. */
async function connect({ port }, user, name = "notes") {
  const url = `ws://127.0.0.1:${port}`;
  const socket = new HocuspocusProviderWebsocket({ url, WebSocketPolyfill: WebSocket });
  const document = new Y.Doc();
  const text = document.getText();
  const client = { text, heard: [], synced: undefined };
  const provider = new HocuspocusProvider({
    websocketProvider: socket,
    name,
    document,
    // Otherwise, clients of version 2 would talk to each other directly inside the process.
    broadcast: false,
    onSynced: () => (client.synced ??= text.toString()),
    onStateless: ({ payload }) => client.heard.push(payload),
  });
  provider.attach?.();
  provider.setAwarenessField("user", user);
  await until(() => client.synced !== undefined);
  return Object.assign(client, {
    provider,
    users: () => Array.from(provider.awareness.getStates().values(), (state) => state.user).sort(),
    end() {
      provider.destroy();
      socket.destroy();
      document.destroy();
    },
  });
}

const nodes = await startNodes();
const [a, b, c] = await Promise.all(nodes.map((node) => startServer(node)));
const textAt = ({ instance }) => instance.documents.get("notes")?.getText().toString();

const readers = await Promise.all([a, b].map((server) => connect(server, "reader", "built")));
readers.push(await connect(c, "reader", "built"));
for (const { synced } of readers) assert.equal(synced, "from text");
for (const reader of readers) reader.end();
await until(() => [a, b, c].every(({ instance }) => instance.getDocumentsCount() === 0));

const ann = await connect(a, "ann");
ann.text.insert(0, "tea");
await until(() => textAt(a) === "tea");
const bob = await connect(b, "bob");
assert.equal(bob.synced, "tea");
assert.deepEqual(stores, []);

bob.text.insert(3, " for two");
await until(() => ann.text.toString() === "tea for two");
await until(() => [ann, bob].every((client) => client.users().join() === "ann,bob"));

ann.provider.sendStateless("grüß dich");
await until(() => bob.heard.length > 0 && ann.heard.length > 0);
assert.equal(c.instance.getDocumentsCount(), 0);

// Simulate a deployment: the first server stores the document as it shuts down, which leaves the
// second server nothing to store.
ann.end();
await a.server.destroy();
await nodes[0].close();
await until(() => bob.users().join() === "bob");
assert.deepEqual(bob.heard, ["grüß dich"]);
bob.end();
await until(() => b.instance.getDocumentsCount() === 0);
assert.deepEqual(stores, ["tea for two"]);

const direct = await c.instance.openDirectConnection("notes");
await direct.transact((document) => document.getText().delete(0, 8));
await direct.disconnect();
assert.deepEqual(stores, ["tea for two", "two"]);

await Promise.all([b, c].map(({ server }) => server.destroy()));
await Promise.all(nodes.map((node) => node.close()));
assert.deepEqual(complaints, []);
