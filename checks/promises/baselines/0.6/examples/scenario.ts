// Runs a simulator scenario from a string, with commands above each `----` line.
// The simulator writes the results below that line, so that a test can compare them.
import assert from "node:assert/strict";
import { runScenario } from "hearsay/sim";

const input = `
# A partition splits the cluster, and the two sides reconnect when it heals.
cluster a b c d preset=local seed=7
----

partition a b | c d
run 20s
members a
----

repair
run until agreed max 60s
agree
----
`;

const output = runScenario(input);
console.log(output);
assert.match(output, /4 live nodes agree: a b c d/);
