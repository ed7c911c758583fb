/**
 * Promise: a revalidation on one instance of a Next.js application reaches all instances, even if
 * the instance is starting or shutting down. It also reaches an instance that starts later with the
 * prebuilt pages of its image, even after a restart of all instances. The instances run the
 * standalone output of a real build.
 * @module
 */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { build, servesEarly } from "./support/next-application.mjs";
import { Instance, until } from "./support/next-instance.mjs";

// Skip this set, because a build is slow and the other two sets already cover the oldest and the
// newest release of the same major version.
if (process.env.SET === "common") process.exit(0);

const folder = mkdtempSync(join(tmpdir(), "hearsay-next-"));
// Do not inherit the environment, because a hosting platform's variables would make the nodes use a
// network other than loopback.
const env = {
  PATH: `${dirname(process.execPath)}:${process.env.PATH}`,
  TMPDIR: folder,
  NEXT_TELEMETRY_DISABLED: "1",
  HOSTNAME: "127.0.0.1",
  // This is the default on a single machine. Setting it explicitly avoids a warning in a container.
  HEARSAY_DISCOVERY: "local",
  // Name the cluster, because each instance runs in its own folder, as it would on its own machine.
  HEARSAY_CLUSTER: "shop",
  PRICE: join(folder, "price.txt"),
};
const instances = [];

try {
  writeFileSync(env.PRICE, "1");
  await tell(await build(env));
} finally {
  for (const instance of instances) instance.signal("SIGKILL");
  await Promise.all(instances.map((instance) => instance.ended()));
  rmSync(folder, { recursive: true, force: true });
}

async function tell(standalone) {
  const start = (more) => {
    instances.push(new Instance(standalone, folder, { ...env, ...more }));
    return instances.at(-1);
  };
  const step = (price, claim) => {
    console.log(claim);
    writeFileSync(env.PRICE, price);
  };

  let one = start();
  await one.shows("1");
  step("2", "an instance keeps its cache until something is revalidated");
  assert.deepEqual([await one.page(), await one.value()], ["1", "1"]);

  step("2", "a revalidation arrives that an instance gets before it has met the others");
  let two = start({ SLOW_START: "1" });
  const changed = two.change("tag");
  await two.held();
  if (servesEarly()) await changed;
  two.release();
  await changed;
  await Promise.all([one.shows("2"), two.shows("2")]);

  step("3", "revalidatePath reaches the other instance");
  await one.change("path");
  await until("the new page", async () => (await two.page()) === "3");

  step("4", "so does a revalidation that lets the old page be served meanwhile");
  await two.change("gently");
  await Promise.all([one.shows("4"), two.shows("4")]);

  step("5", "a revalidation arrives that an instance makes after SIGTERM");
  const last = two.change("slowly");
  await two.held();
  two.signal("SIGTERM");
  await two.drains();
  two.release();
  await last;
  await Promise.all([one.shows("5"), two.ended()]);
  await until("the instance is gone", () => one.departure !== undefined);
  assert.equal(one.departure, "leave", "SIGTERM is a graceful leave");

  step("6", "an instance that starts serves no expired page of its image, not even once");
  await one.change("gently");
  await one.shows("6");
  two = start();
  assert.equal(await two.page(), "6");

  step("6", "after a restart of all instances, the page of the image does not return");
  for (const instance of [one, two]) instance.signal("SIGKILL");
  await Promise.all([one.ended(), two.ended()]);
  [one, two] = [start(), start()];
  if (!servesEarly()) assert.deepEqual([await one.page(), await two.page()], ["6", "6"]);
  await Promise.all([one.shows("6"), two.shows("6")]);

  if (!process.env.HEARSAY_NIGHTLY) return;
  step("6", "an instance that stood still learns what it has missed");
  two.signal("SIGSTOP");
  writeFileSync(env.PRICE, "7");
  await one.change("tag");
  // Real time: by then the other instance has declared the paused instance dead, and a longer pause
  // changes nothing.
  await sleep(12_000);
  two.signal("SIGCONT");
  await Promise.all([one.shows("7"), two.shows("7")]);

  step("8", "an instance that was killed knows at its start what it has missed");
  two.signal("SIGKILL");
  await one.change("tag");
  await one.shows("8");
  assert.equal(await start().page(), "8");
}
