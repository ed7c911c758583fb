/**
 * What processes that are gone cost a node: instances that all write to a map and a counter, deployed again and again for a year.
 *
 *     npm run build && node --expose-gc bench/deployments.mjs [instances=200] [a day=10] [days=365]
 *
 * Each instance sets one key that all its successors set again, sets and deletes a key of its own, and counts once. Then it is killed. The figures
 * are those of one node that stays: CPU time for each change that it receives, folding included, its heap, and the bytes of its snapshots.
 */
import { LWWMap, HybridClock, DotSet } from "hearsay/crdt";
import { turnOf } from "hearsay/anti-entropy";
import { Sfc32 } from "hearsay/kernel";
import { kindOf, mapValue, MapStore, writeMapSnapshot } from "hearsay/replication";
import { printMachine, table } from "./measure.mjs";

const DAY_MS = 86_400_000;
const FIRST_MS = 1_767_225_600_000;
const OPTIONS = { limits: {}, maxDriftMs: 60_000, forgetAfterMs: DAY_MS };
const VALUE = new Uint8Array(100);

const [instances = 200, perDay = 10, days = 365] = process.argv.slice(2).map(Number);
const rng = new Sfc32(1);
let now = 0;
const turn = () => ({ ...turnOf({ rng, wallMs: FIRST_MS + now }), now });

const map = new MapStore("map", kindOf("last-writer-wins"), { replica: "keeper", ...OPTIONS });
const counter = new MapStore("counter", kindOf("counter"), { replica: "keeper", ...OPTIONS });
const stores = [map, counter];
const clock = new HybridClock();
let spentNs = 0n;
let changes = 0;

/** Measures what the node does with a change. */
function take(store, delta) {
  const bytes = store.codec.writeDelta(delta);
  const start = process.hrtime.bigint();
  store.merge(bytes, turn());
  spentNs += process.hrtime.bigint() - start;
  changes++;
}

function runInstance(slot, run) {
  const replica = `r${run.toString(36)}`;
  const wallMs = FIRST_MS + now;
  const own = new LWWMap({ replica, clock, value: mapValue });
  take(map, own.set(`slot ${slot}`, VALUE, wallMs));
  take(map, own.set(`run ${run}`, VALUE, wallMs));
  take(map, own.delete(`run ${run}`, wallMs));
  const { kind } = counter;
  const hits = kind.make({ replica, clock });
  take(counter, kind.write(hits, { type: "add", amount: 1, awaited: undefined }, wallMs));
}

function snapshotKb(store) {
  return Math.round(Buffer.concat([...writeMapSnapshot(store, FIRST_MS)]).length / 1000);
}

function heapMb() {
  globalThis.gc();
  return process.memoryUsage().heapUsed / 1e6;
}

printMachine();
const rows = [];
const before = heapMb();
let runs = 0;
for (let day = 1; day <= days; day++) {
  for (let deployment = 0; deployment < perDay; deployment++) {
    for (let slot = 0; slot < instances; slot++) runInstance(slot, runs++);
    now += DAY_MS / perDay;
    const start = process.hrtime.bigint();
    for (const store of stores) store.tend(turn());
    spentNs += process.hrtime.bigint() - start;
  }
  if (day === 1 || day === 7 || day === 30 || day === 90 || day === days) {
    const cpu = Number(spentNs) / changes / 1000;
    const seen = DotSet.from(map.map.context()).replicas;
    rows.push(
      [
        day,
        runs,
        cpu.toFixed(1),
        (heapMb() - before).toFixed(1),
        seen,
        map.size,
        ...stores.map(snapshotKb),
        counter.map.value(),
      ].map(String),
    );
    spentNs = 0n;
    changes = 0;
  }
}
table(
  [
    "day",
    "runs so far",
    "CPU µs a change",
    "heap MB",
    "writers remembered",
    "keys",
    "map KB",
    "counter KB",
    "counter",
  ],
  rows,
);
