/** An Express application with the default session store, as in docs/adapters/sessions.md. */
import { promisify } from "node:util";
import { createExpressSessionStore } from "@hearsay/adapters/express-session";
import express from "express";
import session from "express-session";
import { sharedNode } from "hearsay";

const store = createExpressSessionStore();
const app = express();
app.use(session({ secret: "of a test", store, resave: false, saveUninitialized: false }));

app.post("/login/:user", (request, response, next) => {
  request.session.user = request.params.user;
  request.session.save((error) => (error ? next(error) : response.sendStatus(200)));
});
app.post("/logout", (request, response, next) => {
  request.session.destroy((error) => (error ? next(error) : response.sendStatus(200)));
});
app.get("/me", ({ session: { user } }, response) => response.status(user ? 200 : 401).send(user));

// For the test: the role of this worker, and the users in its replica.
app.get("/worker", (_request, response, next) => {
  const node = sharedNode();
  const ring = node.rings().find(({ name }) => name.includes("hearsay.sessions"));
  const worker = {
    pid: process.pid,
    startedAt: performance.timeOrigin,
    readyAt,
    isLeader: ring?.coordinator === node.name,
  };
  promisify(store.all.bind(store))().then((sessions) => {
    return response.json({ ...worker, users: sessions.map(({ user }) => user) });
  }, next);
});

await store.ready();
const readyAt = Date.now();
app.listen(process.env.PORT, "127.0.0.1");
