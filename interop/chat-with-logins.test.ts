/** examples/chat on eight instances, or three in the gate, which are replaced one by one while users are logged in and online. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Present, PresenceDiff } from "hearsay";
import type { Socket } from "socket.io-client";
import { expect, onTestFinished, test } from "vitest";
import { isNightly, sized } from "../scripts/gate.mjs";
import { ask, connectTo, DEPLOYMENT, Instance, START_MS } from "./test/chat.ts";
import { removeFolder } from "./test/remove-folder.ts";
import { until } from "./test/until.ts";

const INSTANCES = sized(3, 8);
const USERS = sized(["ann", "bob"], ["ann", "bob", "cyd", "dan"]);

test("no user is logged out or listed twice in a rolling deployment", DEPLOYMENT, async () => {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-logins-"));
  const all: Instance[] = [];
  const serving: Instance[] = [];
  const tabs: { cookie: string; at: Instance; socket: Socket }[] = [];
  const wrong: string[] = [];
  /** An instance that stands still for long may fail to confirm a session. It must never deny one. */
  const failures: string[] = [];
  onTestFinished(async () => {
    for (const { socket } of tabs) socket.close();
    for (const { child } of all) child.kill("SIGKILL");
    await Promise.all(all.map(({ ended }) => ended));
    removeFolder(folder);
  });
  let turn = 0;
  const next = () => serving[turn++ % serving.length] as Instance;
  const start = async () => {
    const env = { TMPDIR: folder, HEARSAY_BIND: "127.0.0.1:0", SCHEDULE: "0 0 1 1 *" };
    const platform = { at: (_: number, line: never) => ({ line, env }), says: /./u };
    const instance = new Instance(platform, 0, join(folder, `${all.length}.socket`));
    all.push(instance);
    await instance.listens();
    expect(instance.output).toContain("listening");
    serving.push(instance);
  };
  const openTab = (cookie: string) => {
    const at = next();
    const socket = connectTo(at.door.socketPath, { extraHeaders: { cookie } });
    const shown = new Set<string>();
    socket.on("connect", () => shown.clear());
    socket.on("online", ({ joins, leaves }: PresenceDiff) => {
      for (const { key } of leaves) shown.delete(key);
      for (const { key } of joins)
        if (shown.size === shown.add(key).size) wrong.push(`${key} again`);
    });
    return { cookie, at, socket };
  };
  const onlineAt = async (instance: Instance) => {
    const list = JSON.parse((await ask(instance, "GET /online")).body) as Present[];
    if (new Set(list.map(({ key }) => key)).size < list.length) wrong.push(JSON.stringify(list));
    return list.map(({ key, metas }) => `${key} ${metas.length}`).join();
  };
  const cookies = new Map<string, string>();
  const browse = async () => {
    for (const [user, cookie] of cookies) {
      const { status, body } = await ask(next(), "GET /me", cookie);
      if (status === 500) failures.push(body);
      else if (body !== `"${user}"`) wrong.push(`${user} is logged out: ${status} ${body}`);
    }
    await onlineAt(next());
  };
  const browseDuring = async (work: Promise<unknown>) => {
    let isDone = false;
    const done = work.finally(() => (isDone = true));
    const browsed = until("the step ends", 2 * START_MS, async () => {
      await browse().catch((error: unknown) => wrong.push(String(error)));
      return isDone;
    });
    await Promise.all([done, browsed]);
  };
  const allShow = (expected: string) =>
    until(`all show ${expected}`, START_MS, async () => {
      const lists = await Promise.all(serving.map(onlineAt));
      return lists.every((list) => list === expected);
    });

  await start();
  await Promise.all(Array.from({ length: INSTANCES - 1 }, start));
  for (const name of USERS) {
    await until(`${name} logs in`, START_MS, async () => {
      const { status, cookie } = await ask(next(), "POST /login", "", { name });
      cookies.set(name, cookie);
      return status === 204;
    });
  }
  for (const cookie of cookies.values()) tabs.push(openTab(cookie), openTab(cookie));
  const twoTabsEach = USERS.map((user) => `${user} 2`).join();
  await allShow(twoTabsEach);

  for (let i = 0; i < INSTANCES; i++) {
    await browseDuring(start());
    const old = serving.shift() as Instance;
    old.child.kill("SIGTERM");
    await browseDuring(old.ended);
    expect(await old.ended, old.output).toEqual({ status: 0, signal: null });
    for (const tab of tabs.filter(({ at }) => at === old)) {
      tab.socket.close();
      Object.assign(tab, openTab(tab.cookie));
    }
  }
  await allShow(twoTabsEach);
  await browse();
  expect(wrong).toEqual([]);
  if (isNightly) expect(failures).toEqual([]);

  const cookie = cookies.get("ann");
  await until("ann logs out", START_MS, async () => {
    return (await ask(next(), "POST /logout", cookie)).status === 204;
  });
  for (const instance of serving) {
    expect((await ask(instance, "GET /me", cookie)).status).not.toBe(200);
  }
});
