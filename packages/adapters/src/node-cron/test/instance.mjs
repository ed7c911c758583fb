/** An instance for the test: runs a task each second, if the coordinator lets it, and reports the time of each run. */
import cron from "node-cron";
import { createCoordinator } from "../../../dist/node-cron.js";
import { answerWith } from "../../test/answer.mjs";

const [name = "", port = "", ports = ""] = process.argv.slice(2);
const coordinator = createCoordinator({
  name,
  bind: `127.0.0.1:${port}`,
  seeds: ports.split(",").map((other) => `127.0.0.1:${other}`),
});
cron.setRunCoordinator(coordinator);
cron.schedule(
  "* * * * * *",
  ({ date }) => process.send({ report: Math.round(date.getTime() / 1000) }),
  { name: "tick", distributed: true, suppressMissedWarning: true },
);
answerWith(() => null);
