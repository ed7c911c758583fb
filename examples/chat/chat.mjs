// A chat with rooms, logins, pinned messages, background jobs, a rate limit, a cron task and a flag.
// The chat stores its data in PostgreSQL if DATABASE_URL is set, and otherwise in memory.
// docs/deploy.md explains how to run it.
import cluster from "node:cluster";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { createExpressStore } from "@hearsay/adapters/express-rate-limit";
import { createCoordinator } from "@hearsay/adapters/node-cron";
import { createAdapter } from "@hearsay/adapters/socket.io";
import express from "express";
import { rateLimit } from "express-rate-limit";
import { sharedNode } from "hearsay";
import { postgres } from "hearsay/postgres";
import cron from "node-cron";
import { Pool } from "pg";
import { Server } from "socket.io";
import { startJobs } from "./jobs.mjs";
import { addLogins } from "./logins.mjs";
import { addPins } from "./pins.mjs";

const { DATABASE_URL, PORT = 3000, SCHEDULE = "* * * * *", LIMIT = 1000 } = process.env;
const { SHUTDOWN_DELAY_MS = 0 } = process.env;

// The node and the queue each get a pool, so that lease renewals never wait behind the queue.
const poolOptions = { connectionString: DATABASE_URL, max: 4, connectionTimeoutMillis: 5000 };
const pool = DATABASE_URL ? new Pool(poolOptions).on("error", console.error) : undefined;
const queuePool = pool && new Pool({ connectionString: DATABASE_URL }).on("error", console.error);

// Without a database, the node discovers the other instances through the hosting platform.
const node = sharedNode({ ...(pool && { database: postgres(pool) }), closeOnSignals: false });
const flags = node.map("flags", { durable: node.hasDatabase });
await Promise.all([node.ready(), flags.ready()]);

const app = express();
app.get("/ready", (_request, response) => response.send("ok"));
app.use(
  rateLimit({ limit: Number(LIMIT), keyGenerator: () => "all", store: createExpressStore() }),
);
app.get("/muted", (_request, response) => response.json(flags.get("muted") ?? false));
// oxlint-disable-next-line no-async-endpoint-handlers -- Express 5 handles rejected promises.
app.put("/muted", express.json({ strict: false }), async (request, response) => {
  await flags.set("muted", request.body === true, { copies: "all" });
  response.sendStatus(204);
});

const server = createServer(app);
const io = new Server(server, { adapter: createAdapter() });
io.on("connection", (socket) => {
  const room = String(socket.handshake.query.room ?? "lobby");
  void socket.join(room);
  socket.on("say", (text) => {
    if (!flags.get("muted")) io.to(room).emit("said", String(text));
  });
});

// Put slow work here, such as sending mail. A job can run twice after a crash.
const jobs = await startJobs(queuePool, ({ pin }) => console.log(`mailed pin ${pin}`));
await Promise.all([addLogins(app, io), addPins(app, io, jobs)]);

// With a database, each tick runs once by default.
cron.setRunCoordinator(createCoordinator(undefined, pool ? {} : { policy: "majority" }));
const task = cron.schedule(SCHEDULE, ({ date }) => console.log(`tick ${date.toISOString()}`), {
  name: "tick",
  distributed: true,
});

server.listen(PORT, () => console.log(`listening at ${PORT}`));

async function end() {
  await task.stop();
  // Real time: keep serving until the load balancer has removed this instance.
  await sleep(Number(SHUTDOWN_DELAY_MS));
  if (cluster.isWorker) {
    // The other workers get all new connections.
    server.maxConnections = 0;
    // Real time: closing the server resets the connections whose requests it has not read yet.
    await sleep(100);
  }
  await io.close();
  await jobs.stop();
  await node.close();
  process.exit(0);
}
process.once("SIGINT", end).once("SIGTERM", end);
