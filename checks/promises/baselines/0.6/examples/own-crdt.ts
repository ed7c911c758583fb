// A CRDT of your own, which collects ratings and returns their mean.
// docs/guides/extending.md explains it.
import { latticeConformance } from "hearsay/conformance";
import { DotSet, type Delta, type DeltaCrdt, type DotRuns, type Row } from "hearsay/crdt";

const deltaOf = (rows: Row<number>[]) => ({ rows, context: DotSet.of(rows).toRuns(), floor: 0 });

class Ratings implements DeltaCrdt<number> {
  readonly replica: string;
  readonly #seen = new DotSet();
  readonly #rows: Row<number>[] = [];

  constructor(replica: string) {
    this.replica = replica;
  }

  rate(value: number) {
    const number = this.#seen.highest(this.replica) + 1;
    const delta = deltaOf([{ replica: this.replica, number, key: "", order: 0, value }]);
    this.merge(delta);
    return delta;
  }

  merge({ rows }: Delta<number>) {
    const fresh = rows.filter((row) => !this.#seen.has(row.replica, row.number));
    this.#rows.push(...fresh);
    this.#seen.addDots(fresh);
    return { changed: fresh.length > 0 ? [""] : [], refused: 0 };
  }

  delta(since: DotRuns = [], maxRows = Infinity) {
    const known = DotSet.from(since);
    const missing = this.#rows.filter((row) => !known.has(row.replica, row.number));
    return deltaOf(missing.slice(0, maxRows));
  }

  mean = () => this.#rows.reduce((sum, { value = 0 }) => sum + value, 0) / this.#rows.length;
  context = () => this.#seen.toRuns();
  prune = () => 0; // There are no deletions to forget.
  save = () => this.delta();
  restore = (saved: Delta<number>) => void this.merge(saved);
}

const [ann, bob] = [new Ratings("ann"), new Ratings("bob")];
bob.merge(ann.rate(5)); // Send the delta of a write,
bob.rate(3);
ann.merge(bob.delta(ann.context())); // or ask for the writes that are missing.
console.log(`ann reads ${ann.mean()}, and bob reads ${bob.mean()}`);

const laws = latticeConformance({
  make(replica) {
    const crdt = new Ratings(replica);
    return { crdt, act: (choice) => crdt.rate(1 + (choice % 5)), value: crdt.mean };
  },
});
for (const { run } of laws) run();
