/** Two workers write a snapshot to one directory, one after the other. Prints what became of each. It needs a build. */
import cluster from "node:cluster";
import { once } from "node:events";
import { SnapshotFiles } from "hearsay/internal";

if (cluster.isPrimary) {
  for (let i = 0; i < 2; i++) {
    const [outcome] = await once(cluster.fork(), "message");
    process.stdout.write(`${outcome}\n`);
  }
  for (const worker of Object.values(cluster.workers)) worker.process.kill();
} else {
  const written = new SnapshotFiles(process.argv[2]).write("flags", [new Uint8Array(1)]);
  process.send(await written.then(() => "written").catch(({ code }) => code));
  process.on("message", () => {});
}
