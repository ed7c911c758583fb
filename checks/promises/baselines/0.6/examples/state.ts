// Per-member state: each node writes its own keys, and all other nodes can read them.
import { createNode } from "hearsay";

const state = { intervalMs: 100, eagerMs: 20 };
const make = (name: string) => createNode({ name, bind: "127.0.0.1:0", preset: "local", state });
const web = make("web-1");
const watcher = make("watcher");
await web.start();
await watcher.start();
await watcher.join(web.address);

const changes = watcher.state.changes({ member: "web-1" });
async function showNextChange() {
  const { done, value: change } = await changes.next();
  if (done || change.type === "missed") return;
  console.log(
    change.type,
    change.member,
    change.key,
    change.type === "set" ? change.value : change.reason,
  );
}

web.state.set("zone", "eu-1");
await showNextChange();
web.state.set("lease", { job: 7 }, { ttlMs: 3000 });
await showNextChange();
console.log(Object.fromEntries(watcher.state.of("web-1")));

// A key with a time to live expires on all nodes unless it is set again.
await showNextChange();

web.state.set("zone", "eu-2");
await showNextChange();

// When a node leaves, its keys are deleted.
await web.leave();
await web.stop();
await showNextChange();
console.log("keys of web-1:", watcher.state.of("web-1").size);

await watcher.stop();
