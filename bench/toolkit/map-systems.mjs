/**
 * The replicated maps that `gossip.mjs` compares. `publish` writes a key, and all other replicas
 * call `onMessage` when they apply the write.
 *
 * For NATS KV, etcd and the minimal relay tree (`floor-map`), a replica is a `Map` in this process.
 * For Redis, a replica is a server.
 * @module
 */
import { mkdtempSync, rmSync } from "node:fs";
import { cleanups, startEach, startHearsay, startNats, startOwnServer } from "./bench-nodes.mjs";
import { startRelayTree } from "./relay-floor.mjs";

const MAP = "bench";
/**
 * A replica may skip a value that has been overwritten, so each node has more keys than it can have
 * writes in flight.
 */
const KEYS_PER_NODE = 2000;
const WAIT_MS = 60_000;

const prefixOf = (i) => `key-${i}-`;

function writerOf(i, set) {
  let written = 0;
  return { publish: (value) => set(prefixOf(i) + (written++ % KEYS_PER_NODE), value) };
}

function watcherOf(i, onMessage) {
  const own = prefixOf(i);
  return (key, value) => key.startsWith(own) || onMessage(value);
}

function replicaOf(i, onMessage) {
  const [rows, onWrite] = [new Map(), watcherOf(i, onMessage)];
  return (key, value) => {
    rows.set(key, value);
    onWrite(key, value);
  };
}

/** Creates a folder on an in-memory file system, so that no server waits for a disk. */
function dataFolder() {
  const folder = mkdtempSync("/dev/shm/hearsay-bench-");
  cleanups.push(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

const hearsay = (create) => async (scene) => ({
  nodes: await startHearsay(create, scene, async (node, library, i) => {
    const map = node.map(MAP, { encoding: library.bytesEncoding });
    await map.ready();
    const onWrite = watcherOf(i, scene.onMessage);
    map.watch(({ key, value }) => onWrite(key, value));
    return writerOf(i, (key, value) => map.set(key, value));
  }),
});

const natsKv = (scene) =>
  startNats(["--jetstream", "--store_dir", dataFolder()], scene, async (client, nats, i) => {
    const options = { storage: nats.StorageType.Memory, timeout: WAIT_MS };
    const bucket = await client.jetstream({ timeout: WAIT_MS }).views.kv(MAP, options);
    const [entries, apply] = [await bucket.watch(), replicaOf(i, scene.onMessage)];
    void (async () => {
      for await (const { key, value } of entries) apply(key, value);
    })();
    return writerOf(i, (key, value) => void bucket.put(key, value));
  });

async function etcd({ count, ports, onMessage }) {
  const { startWatcher } = await import("../etcd/peer.mjs");
  const [own, advertised] = Object.values(ports(0)).map((port) => `http://127.0.0.1:${port}`);
  const server = await startOwnServer("etcd", [
    `--data-dir=${dataFolder()}`,
    `--listen-client-urls=${own}`,
    `--advertise-client-urls=${advertised}`,
    `--listen-peer-urls=http://127.0.0.1:${ports(1).own}`,
    // With the default timing, the server would take up to a second to elect itself.
    "--heartbeat-interval=20",
    "--election-timeout=100",
  ]);
  const nodes = await startEach(count, async (i) =>
    writerOf(i, await startWatcher(advertised, replicaOf(i, onMessage))),
  );
  return { nodes, servers: [server] };
}

/**
 * The primary's reply counts as a delivery to all replicas, and `settle` waits for the replicas to
 * catch up. The measured latency is therefore only the latency of the reply.
 */
async function redis({ count, ports, onMessage }) {
  const { Redis } = await import("ioredis");
  const servers = await startEach(count, (i) =>
    startOwnServer("redis-server", [
      ...`--bind 127.0.0.1 --port ${ports(i).own} --repl-diskless-sync-delay 0`.split(" "),
      "--dir",
      dataFolder(),
      "--save",
      "",
      ...(i === 0 ? [] : ["--replicaof", "127.0.0.1", ports(0).advertised]),
    ]),
  );
  const options = { host: "127.0.0.1", port: ports(0).advertised, enableAutoPipelining: true };
  const clients = await startEach(count, () => new Redis(options));
  async function write(client, key, value) {
    await client.set(key, value);
    for (let replica = 1; replica < count; replica++) onMessage(value);
  }
  async function settle() {
    await clients[0].set("last", "");
    const replicas = await clients[0].wait(count - 1, WAIT_MS);
    if (replicas < count - 1) throw new Error(`only ${replicas} replicas of Redis are up to date`);
  }
  await settle();
  const nodes = clients.map((client, i) =>
    writerOf(i, (key, value) => void write(client, key, value)),
  );
  return { nodes, servers, settle };
}

/** A row is encoded as the length of the key in one byte, followed by the key and the value. */
async function floor({ count, ports, onMessage }) {
  const replicas = Array.from({ length: count }, (_, i) => replicaOf(i, onMessage));
  const tree = await startRelayTree(count, ports(0), (row, i) =>
    replicas[i](row.toString("utf8", 1, 1 + row[0]), row.subarray(1 + row[0])),
  );
  const nodes = tree.map(({ publish }, i) =>
    writerOf(i, (key, value) => {
      replicas[i](key, value);
      publish(Buffer.concat([Buffer.from(String.fromCharCode(key.length) + key), value]));
    }),
  );
  return { nodes };
}

export const MAP_SYSTEMS = {
  "gossip-map": hearsay("createGossip"),
  "node-map": hearsay("createNode"),
  "nats-kv": natsKv,
  etcd,
  redis,
  "floor-map": floor,
};
