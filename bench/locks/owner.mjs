/**
 * Measures the CPU time of looking up the owner of a key, for several numbers of members.
 *
 *     npm run build && node bench/locks/owner.mjs [--rounds 7]
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { Rendezvous } from "../../packages/hearsay/build/hearsay/src/cluster/ownership/rendezvous.js";
import {
  interleave,
  perCall,
  printMachine,
  spread,
  table,
  variantAsked,
} from "../harness/measure.mjs";

const SIZES = ["10", "100", "1000"];

const size = variantAsked();
if (size === undefined) {
  const at = process.argv.indexOf("--rounds");
  const figures = interleave(
    fileURLToPath(import.meta.url),
    SIZES,
    Number(at < 0 ? 7 : process.argv[at + 1]),
  );
  printMachine();
  const rows = [...figures].map(([members, runs]) => [members, spread(runs.map(({ ns }) => ns))]);
  table(["members", "ns"], rows);
} else {
  const members = Array.from({ length: Number(size) }, (_, i) => {
    return { name: `web-${i}.example`, weight: 1 };
  });
  const ring = new Rendezvous(members);
  const keys = Array.from({ length: 1000 }, (_, i) => `customer-${i * 7919}`);
  console.log(JSON.stringify(perCall((i) => ring.owner(keys[i % keys.length]))));
}
