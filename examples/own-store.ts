// Anti-entropy replicates a custom store, which holds the log lines of all nodes.
// The store compares and repairs itself with three methods: `digest`, `delta` and `merge`.
import { AntiEntropy, ByDigest, type DigestStore } from "hearsay/anti-entropy";
import { list, Reader, record, text, uint32, Writer, type Field } from "hearsay/codec";
import { Crowd } from "hearsay/sim";

/** Consecutive lines of one node's log. */
interface Part {
  origin: string;
  first: number;
  lines: readonly string[];
}

// Peers can send anything. A field throws a DecodeError for malformed bytes, and the node then drops
// the message.
const DELTA = list(
  record<Part>({ origin: text(128), first: uint32(), lines: list(text(1000), 1000) }),
  1000,
);
const DIGEST = list(
  record<{ origin: string; count: number }>({ origin: text(128), count: uint32() }),
  1000,
);

function write<T>(field: Field<T>, value: T): Uint8Array {
  const writer = new Writer(new Uint8Array(field.sizeOf(value)));
  field.write(writer, value);
  return writer.bytes;
}

/** The log lines of each node, in order. */
class Logs implements DigestStore {
  readonly origin: string;
  logs = new Map<string, string[]>();

  constructor(origin: string) {
    this.origin = origin;
  }

  mutate(line: string) {
    const known = this.logs.get(this.origin) ?? [];
    this.logs.set(this.origin, [...known, line]);
    return write(DELTA, [{ origin: this.origin, first: known.length, lines: [line] }]);
  }

  merge(delta: Uint8Array) {
    let gained = false;
    for (const { origin, first, lines } of DELTA.read(new Reader(delta))) {
      const known = this.logs.get(origin) ?? [];
      // If earlier lines are missing, the next comparison fetches them.
      if (first > known.length || first + lines.length <= known.length) continue;
      this.logs.set(origin, [...known.slice(0, first), ...lines]);
      gained = true;
    }
    return gained;
  }

  digest() {
    return write(
      DIGEST,
      [...this.logs].map(([origin, { length }]) => ({ origin, count: length })),
    );
  }

  delta(theirs: Uint8Array) {
    const counts = DIGEST.read(new Reader(theirs));
    const parts = [...this.logs].flatMap(([origin, lines]) => {
      const first = counts.find((entry) => entry.origin === origin)?.count ?? 0;
      return first < lines.length ? [{ origin, first, lines: lines.slice(first) }] : [];
    });
    return parts.length === 0 ? undefined : { bytes: write(DELTA, parts), more: false };
  }

  isBehind(theirs: Uint8Array) {
    const counts = DIGEST.read(new Reader(theirs));
    return counts.some(({ origin, count }) => count > (this.logs.get(origin)?.length ?? 0));
  }

  save() {
    return [...this.logs];
  }

  restore(saved: [string, string[]][]) {
    this.logs = new Map(saved);
  }
}

const crowd = new Crowd({
  seed: 7,
  size: 50,
  latencyMs: [1, 20],
  loss: 0.2,
  tenants: ({ name, peers, oracle }) => {
    const store = new Logs(name);
    const make = () => ({ store, comparison: new ByDigest(store) });
    return [new AntiEntropy({ peers, sampler: oracle, epoch: 0, make })];
  },
});

const nodes = crowd.live.map((node) => crowd.tenant(node, 0));
const stores = nodes.map((node) => node.open("logs"));
for (const [i, node] of nodes.slice(0, 4).entries()) node.mutate("logs", `hello ${i}`);

// Do not count the four lines that the writers hold themselves.
const delivered = () => stores.flatMap(({ logs }) => [...logs.values()].flat()).length - 4;
crowd.run(300);
console.log(`after 0.3 s, by rumors alone: ${delivered()} of ${4 * 49} lines delivered`);
crowd.run(9700);
console.log(`after 10 s: ${delivered()} of ${4 * 49} lines delivered`);
