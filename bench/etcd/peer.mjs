// An etcd client that keeps a replica in a `Map`. It is used by toolkit/gossip.mjs.
import { Etcd3 } from "etcd3";

/**
 * Resolves with a function that writes a key. `onWrite` is called for every write, including the
 * writes of this client.
 */
export async function startWatcher(url, onWrite) {
  // By default, all clients of a process would share one connection.
  const grpcOptions = { "grpc.use_local_subchannel_pool": 1, "grpc.enable_http_proxy": 0 };
  const client = new Etcd3({ hosts: url, grpcOptions });
  const watcher = await client.watch().prefix("key").create();
  watcher.on("put", ({ key, value }) => onWrite(key.toString(), value));
  return (key, value) => void client.put(key).value(value).exec();
}
