/**
 * One process of the Next.js application, with its own copy of the standalone output.
 * @module
 */
import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { APPLICATION } from "./next-application.mjs";

/** Only a failing program reaches this timeout. */
const TIMEOUT_MS = 120_000;

export class Instance {
  /** The first departure of another instance that this instance has seen: "leave" or "fail". */
  departure;
  #child;
  #ended;
  #port;
  #isHeld = false;

  /**
   * `folder` is outside the project, so the instance finds only the files that the build has
   * traced.
   */
  constructor(standalone, folder, env) {
    const copy = mkdtempSync(join(folder, "instance-"));
    cpSync(standalone, copy, { recursive: true, verbatimSymlinks: true });
    const execArgv = ["--require", join(import.meta.dirname, "next-preload.cjs")];
    this.#child = fork(join(copy, APPLICATION, "server.js"), { cwd: copy, env, execArgv });
    this.#ended = once(this.#child, "exit");
    this.#child.on("message", ({ port, isHeld, departure }) => {
      this.departure ??= departure;
      this.#port ??= port;
      this.#isHeld ||= isHeld;
    });
  }

  /** Returns the price on the page that the build has prerendered. */
  async page() {
    return /price (\d+)/u.exec(await this.#ask("/"))?.[1];
  }

  /** Returns the price that a `"use cache"` function has cached. */
  async value() {
    return /price (\d+)/u.exec(await this.#ask("/now"))?.[1];
  }

  /** Resolves when both the page and the cached value show this price. */
  shows(price) {
    return until(`price ${price}`, async () => {
      return (await this.page()) === price && (await this.value()) === price;
    });
  }

  /**
   * Triggers a revalidation. `how` is `tag`, `path`, `gently` (stale content may still be served)
   * or `slowly` (the request first waits for `release`).
   */
  async change(how) {
    assert.equal(await this.#ask("/change", { method: "POST", body: how }), "changed");
  }

  /** Resolves when the instance is waiting for `release`. */
  held() {
    return until("the instance waits", () => this.#isHeld);
  }

  release() {
    this.#isHeld = false;
    this.#child.send("go on");
  }

  signal(signal) {
    this.#child.kill(signal);
  }

  /** Resolves when the server accepts no more connections. */
  drains() {
    return until("the server drains", async () => {
      const socket = connect(this.#port, "127.0.0.1");
      const isRefused = await once(socket, "connect").then(
        () => false,
        () => true,
      );
      socket.destroy();
      return isRefused;
    });
  }

  async ended() {
    await this.#ended;
  }

  async #ask(path, init = {}) {
    await until("the server listens", () => {
      assert.equal(this.#child.exitCode, null, "the instance has ended");
      return this.#port !== undefined;
    });
    // Do not keep the connection alive, because it could time out just as it is reused.
    const options = { ...init, headers: { connection: "close" } };
    const answer = await fetch(`http://127.0.0.1:${this.#port}${path}`, options);
    const text = await answer.text();
    assert.equal(answer.status, 200, `${path}: ${text}`);
    return text;
  }
}

/** Waits until a condition is true. `what` describes the condition in the timeout error. */
export async function until(what, holds) {
  const end = performance.now() + TIMEOUT_MS;
  while (!(await holds())) {
    assert.ok(performance.now() < end, `waited in vain: ${what}`);
    await sleep(200);
  }
}
