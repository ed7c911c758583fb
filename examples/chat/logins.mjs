// Logins and "who is online" for the chat.
// /login accepts any name, so add your own password check there.
import { createExpressSessionStore } from "@hearsay/adapters/express-session";
import express from "express";
import session from "express-session";
import { sharedNode } from "hearsay";

const { SESSION_SECRET: secret = "only for a laptop" } = process.env;

/**
 * Resolves when this instance has loaded all sessions and the list of online users.
 * @param {import("express").Express} app
 * @param {import("socket.io").Server} io
 */
export async function addLogins(app, io) {
  // If the node has a database, the sessions are durable.
  const store = createExpressSessionStore();
  /** @type {import("express-session").CookieOptions} */
  const cookie = { maxAge: 86_400_000, sameSite: "lax" };
  const sessions = session({ secret, store, cookie, resave: false, saveUninitialized: false });
  app.use(sessions);
  io.engine.use(sessions);

  app.post("/login", express.json(), (request, response, next) => {
    const name = request.body?.name;
    if (typeof name !== "string" || !/^\w{1,40}$/u.test(name)) return response.sendStatus(400);
    request.session.regenerate((error) => {
      if (error) return next(error);
      request.session.user = name;
      request.session.save((failure) => (failure ? next(failure) : response.sendStatus(204)));
    });
  });
  app.post("/logout", (request, response, next) => {
    request.session.destroy((error) => (error ? next(error) : response.sendStatus(204)));
  });
  app.get("/me", ({ session: { user } }, response) => {
    if (user === undefined) response.sendStatus(401);
    else response.json(user);
  });

  const online = sharedNode().presence("online");
  app.get("/online", (_request, response) => response.json(online.list()));
  // Every instance sees every change of presence, so it notifies only its own clients.
  online.watch((diff) => io.local.emit("online", diff));
  io.on("connection", (socket) => {
    socket.emit("online", { joins: online.list(), leaves: [], updates: [] });
    const { user } = socket.request.session;
    if (user === undefined) return;
    const tab = online.track(user, { since: Date.now() });
    socket.on("disconnect", () => tab.untrack());
  });

  await Promise.all([store.ready(), online.ready()]);
}
