/**
 * The checks that `thousand.mjs` runs after each phase. Each check uses one feature, and waits
 * until all instances see the result.
 * @module
 */
import { diagnose } from "hearsay";

/** The accuracy that the manual states for the count of an aggregate. */
const COUNT_TOLERANCE = 0.05;
const REQUESTS = 20;

/**
 * Runs all checks. `spoil(check)` returns true if `--plant` asks for a fault that the named check
 * must detect.
 */
export async function checkFeatures(fleet, phase, spoil) {
  const all = fleet.instances;
  const one = all[(fleet.cluster.random() * all.length) >> 0];
  const everywhere = (check, holds) =>
    fleet.expect(`${check} after ${phase}`, () => all.every(holds));

  if (spoil("death")) {
    fleet.cluster.pause(all[0].node);
    await fleet.cluster.sleep("30s");
    fleet.cluster.resume(all[0].node);
  }
  if (!spoil("tags")) await one.node.setTags({ phase });
  if (!spoil("state")) one.node.state.set("phase", phase);
  if (!spoil("topic")) await fleet.publish(one, phase);
  else fleet.published.push({ value: phase, to: all });
  if (!spoil("map")) await one.map.set(phase, true);
  fleet.written.push(phase);
  const counted = all.slice(spoil("aggregate") ? all.length >> 1 : 0);
  const aggregates = counted.map(({ node }) => node.aggregate("load", () => 1));
  const isCounted = ({ count }) => Math.abs(count / all.length - 1) <= COUNT_TOLERANCE;

  await Promise.all([
    everywhere("tags", ({ node }) => node.member(one.name)?.tags.get("phase") === phase),
    everywhere("state", ({ node }) => node.state.get(one.name, "phase") === phase),
    everywhere("map", ({ map }) => fleet.written.every((key) => map.has(key))),
    fleet.expect(`topic after ${phase}`, () =>
      fleet.published.every(({ value, to }) =>
        to.every(({ isReady, received }) => !isReady || received.get(value) === 1),
      ),
    ),
    fleet
      .expect(`aggregate after ${phase}`, () => aggregates.every(isCounted))
      .then(() => aggregates.forEach((aggregate) => aggregate.close())),
    fleet.expect(`job after ${phase}`, () => fleet.runners() === (spoil("job") ? 0 : 1)),
    checkRequests(fleet, phase, spoil("requests") ? "unknown" : "echo"),
  ]);

  // Listing the members at all instances takes quadratic time, so each instance is polled only
  // until its list is correct.
  const names = new Set(all.map(({ name }) => name));
  if (spoil("members")) names.add("absent");
  const isWhole = (listed) =>
    listed.length === names.size && listed.every((name) => names.has(name));
  await fleet.expectOfEach(`members after ${phase}`, ({ node }) => {
    const live = node.members().filter(({ state }) => state === "alive");
    return isWhole(live.map(({ name }) => name));
  });
  await fleet.expectOfEach(
    `state of all after ${phase}`,
    ({ node }) => node.state.members().length === all.length,
  );
  const report = await one.node.examine();
  const findings = diagnose({ reports: [report], silent: [] }).filter(
    ({ isNote }) => isNote !== true,
  );
  // A finding about a lost host is correct, so only findings about live instances count as
  // failures.
  for (const { about, sentence } of findings) {
    if (about.every((name) => names.has(name))) fleet.fail(`doctor after ${phase}: ${sentence}`);
  }
}

async function checkRequests(fleet, phase, handler) {
  const all = fleet.instances;
  for (let i = 0; i < REQUESTS; i++) {
    const { node } = all[(i * 37) % all.length];
    const answer = await node.request(handler, `key-${i}`, i).catch(({ message }) => message);
    if (answer !== i) return fleet.fail(`requests after ${phase}: ${answer}`);
  }
}
