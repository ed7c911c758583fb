/**
 * Reports that another node shares a name as another kind, once for each name and kind.
 *
 *     here  carts, observed-remove     there  carts, last-writer-wins
 *           └──── two stores, which never merge; both nodes report it
 *
 * @module
 */
import { HearsayError } from "../../kernel/index.ts";
import { storeNameOf } from "../../replication/index.ts";
import type { KindNames } from "../../replication/index.ts";

export class KindReports {
  readonly #trouble: (error: HearsayError) => void;
  readonly #reported = new Set<string>();

  constructor(trouble: (error: HearsayError) => void) {
    this.#trouble = trouble;
  }

  /** Another node has the name as another kind. There are at most as many reports as open names times kinds. */
  differs(name: string, ours: KindNames, theirs: KindNames): void {
    const what = storeNameOf(theirs, name);
    if (this.#reported.has(what)) return;
    this.#reported.add(what);
    const quoted = JSON.stringify(name);
    const message = `another node shares ${quoted} as ${describeKind(theirs)}, this one as ${describeKind(ours)}: open it as the same kind on all nodes`;
    this.#trouble(
      new HearsayError("ERR_KIND", message, { expected: ours.label, received: theirs.label }),
    );
  }
}

/** `a counter`, `a map, observed-remove` */
export function describeKind({ label }: KindNames): string {
  return label === "set" || label === "counter" ? `a ${label}` : `a map, ${label}`;
}
