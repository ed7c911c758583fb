/** An instance for the test: counts the hits of a client, and says which number each has. */
import { createExpressStore } from "../../../dist/express-rate-limit.js";
import { answerWith } from "../../test/answer.mjs";

const [name = "", port = "", ports = ""] = process.argv.slice(2);
const seeds = ports.split(",").map((other) => `127.0.0.1:${other}`);
const store = createExpressStore({ name, bind: `127.0.0.1:${port}`, seeds });
store.init({ windowMs: 600_000 });
answerWith(async (client) => (await store.increment(client)).totalHits);
