// Tags are short key-value pairs that describe a node, and all members see their changes.
import { createNode, HearsayError, type MemberEvent, type MemberView } from "hearsay";

const web = createNode({
  name: "web-1",
  bind: "127.0.0.1:0",
  preset: "local",
  tags: { role: "web", version: "7" },
});
const watcher = createNode({ name: "watcher", bind: "127.0.0.1:0", preset: "local" });
await web.start();
await watcher.start();

const show = (member?: MemberView) =>
  console.log(member?.name, Object.fromEntries(member?.tags ?? []));
const updated = new Promise<MemberEvent>((resolve) => watcher.on("update", resolve));

await watcher.join(web.address);
show(watcher.member("web-1"));

await web.setTags({ role: "web", version: "8" });
show((await updated).member);

// Tags travel in gossip, so their encoded size is limited to 512 bytes.
try {
  await web.setTags({ novel: "x".repeat(1000) });
} catch (error) {
  if (!(error instanceof HearsayError)) throw error;
  console.log(error.code);
}

await web.stop();
await watcher.stop();
