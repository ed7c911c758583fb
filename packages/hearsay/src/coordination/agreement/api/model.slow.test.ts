import { expect, test } from "vitest";
import { hasTurn } from "../../../../../../scripts/gate.mjs";
import * as machine from "./test/machine.ts";
import { GATE_SCOPES, NIGHTLY_SCOPES } from "./test/scopes.ts";
import { search } from "./test/search.ts";

const scopes = [...GATE_SCOPES, ...NIGHTLY_SCOPES.filter((_, i) => hasTurn(i))];

test.for(scopes.map((scope) => [scope.name, scope] as const))(
  "all properties hold in all states of %s",
  async ([, scope], { annotate }) => {
    const { violation, reached, steps, states, paths, voidPaths } = search(scope, machine);
    await annotate(`${steps} steps, ${states} states, ${paths} paths, ${voidPaths} of them void`);
    expect(violation?.transcript).toBeUndefined();
    expect(scope.reaches.filter((milestone) => !reached.has(milestone))).toEqual([]);
    expect(voidPaths).toBeLessThan(paths / 4);
  },
);
