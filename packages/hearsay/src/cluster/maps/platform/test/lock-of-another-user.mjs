/** Writes a snapshot without root's right to open any socket, and prints the outcome. It needs a build. */
import { SnapshotFiles } from "hearsay/internal";

const NOBODY = 65_534;

if (process.getuid() === 0) process.setuid(NOBODY);
const files = new SnapshotFiles(process.argv[2]);
const written = files.write("flags", [new Uint8Array(1)]);
process.stdout.write(`${await written.then(() => "written").catch(({ code }) => code)}\n`);
await files.close();
