/** An instance for the test: runs a task each second, if the coordinator lets it, and prints the time of each run. */
import cron from "node-cron";
import { createCoordinator } from "../../../dist/node-cron.js";

const [name = "", port = "", seeds = ""] = process.argv.slice(2);
const coordinator = createCoordinator({
  name,
  bind: `127.0.0.1:${port}`,
  seeds: seeds.split(","),
});
cron.setRunCoordinator(coordinator);
cron.schedule(
  "* * * * * *",
  ({ date }) => console.log(`${name} ${Math.round(date.getTime() / 1000)}`),
  { name: "tick", distributed: true, suppressMissedWarning: true },
);
