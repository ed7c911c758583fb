/** A broker for the test, with a service; calls the services of all brokers, or tells them an event, when it is asked to. */
import { ServiceBroker } from "moleculer";
import { createTransporter } from "../../../dist/moleculer.js";
import { answerWith } from "../../test/answer.mjs";

const [name = "", port = "", ports = ""] = process.argv.slice(2);
const seeds = ports.split(",").map((other) => `127.0.0.1:${other}`);
const transporter = createTransporter({ bind: `127.0.0.1:${port}`, seeds });
const registry = { preferLocal: false };
const broker = new ServiceBroker({ nodeID: name, transporter, registry, logger: false });
const received = [];
broker.createService({
  name: "greeter",
  actions: { hello: () => name, never: () => new Promise(() => {}) },
  events: { news: (ctx) => void received.push(ctx.params) },
});
await broker.start();
answerWith(async (question) => {
  if (question === "tell") return broker.broadcast("news", name);
  if (question === "heard") return received.toSorted();
  if (question === "brokers") {
    const services = broker.registry.getServiceList({ onlyAvailable: true });
    return services.flatMap((one) => (one.name === "greeter" ? [one.nodeID] : [])).toSorted();
  }
  try {
    return await broker.call(`greeter.${question.action}`, {}, { nodeID: question.at });
  } catch (error) {
    return `failed: ${error.type}`;
  }
});
