/** A save whose answer is lost takes effect once, and concurrent saves do not fail because of that. */
import type { HearsayNode } from "hearsay";
import { around, VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { describe, expect, test } from "vitest";
import { seeds } from "../../../../scripts/gate.mjs";
import { programNode } from "../node/program-node.ts";
import { inVirtualTime, virtualProgram } from "../test/cluster.ts";
import { SESSION_OPTIONS, Sessions } from "./sessions.ts";

/** The frameworks save objects of their own classes. */
class Session {
  readonly user: string | null;
  readonly cookie: object;

  constructor(user: string | null, expires: number) {
    this.user = user;
    this.cookie = { expires: new Date(expires) };
  }
}

function open(node: HearsayNode): Sessions {
  return new Sessions(programNode(node), SESSION_OPTIONS.resolve({ timeoutMs: 60_000 }));
}

type Save = (store: Sessions, session: Session) => Promise<void>;
const SAVES: [string, Save][] = [
  ["set", (store, session) => store.set("id", session)],
  ["compareAndSet", (store, session) => store.compareAndSet("id", "id", session)],
];

/**
 * Saves the user "ann" on a follower, and partitions that follower while `meanwhile` runs on another instance.
 * @returns the error code of that save, and the user afterwards
 */
function saveUnanswered(
  save: Save,
  isCommitted: boolean,
  meanwhile: (store: Sessions, expires: number) => Promise<void>,
) {
  return inVirtualTime(async (cluster) => {
    const nodes = await cluster.form(["a", "b", "c"], { discovery: "auto" });
    for (const node of nodes) node.on("trouble", () => {});
    const stores = nodes.map(open);
    await Promise.all(stores.map((store) => store.ready()));
    await cluster.sleep("2s");
    const leader = nodes.findIndex(({ name }) => name === nodes[0].rings()[0]!.coordinator);
    const [slow, healthy] = [stores[(leader + 1) % 3]!, stores[leader]!];
    const expires = cluster.wallMs() + 100_000;
    await healthy.set("id", new Session(null, expires));
    await cluster.sleep("1s");
    const outcome = save(slow, new Session("ann", expires)).catch(({ code }) => code as string);
    // The write reaches the leader after 1 ms.
    if (isCommitted) await cluster.sleep(1.5);
    cluster.links.cut(around(nodes[(leader + 1) % 3]!.name));
    await cluster.sleep(100);
    expect(await healthy.get("id")).toMatchObject({ user: isCommitted ? "ann" : null });
    await meanwhile(healthy, expires);
    await cluster.until(
      () => nodes[(leader + 1) % 3]!.member(nodes[leader]!.name)?.state !== "alive",
    );
    await cluster.sleep("10s");
    cluster.repair();
    return { code: await outcome, ...(await healthy.get("id")), cookie: undefined };
  });
}

describe.each(SAVES)("%s", (_, save) => {
  test("a retried save does not undo a later save", async () => {
    const later = (store: Sessions, expires: number) => save(store, new Session("bob", expires));
    expect(await saveUnanswered(save, true, later)).toMatchObject({ user: "bob" });
  });

  test("a retried save does not undo a logout that restores the earlier session exactly", async () => {
    const logOut = (store: Sessions, expires: number) => save(store, new Session(null, expires));
    expect(await saveUnanswered(save, true, logOut)).toMatchObject({ user: null });
  });

  test("with a database, a save whose answer is lost does not undo a logout", () =>
    inVirtualTime(async (cluster) => {
      const database = new VirtualDatabase(cluster);
      const nodes = await cluster.form(["slow", "healthy"], { database });
      for (const node of nodes) node.on("trouble", () => {});
      const [slow, healthy] = [open(nodes[0]), open(nodes[1])];
      await Promise.all([slow.ready(), healthy.ready()]);
      const expires = cluster.wallMs() + 100_000;
      await slow.set("id", new Session(null, expires));
      database.losesAnswers = true;
      const login = save(slow, new Session("ann", expires)).catch(({ code }) => code as string);
      await cluster.sleep(10);
      database.refused.add("slow");
      database.losesAnswers = false;
      expect(await healthy.get("id")).toMatchObject({ user: "ann" });
      await save(healthy, new Session(null, expires));
      database.mend();
      expect(await login).toBe("ERR_DATABASE");
      expect(await healthy.get("id")).toMatchObject({ user: null });
    }));

  test.each([true, false])(
    "a renewal does not replace a save (committed: %s)",
    async (isCommitted) => {
      const renew = (store: Sessions, expires: number) =>
        store.touch("id", new Session(null, expires + 100_000));
      expect(await saveUnanswered(save, isCommitted, renew)).toEqual({ user: "ann" });
    },
  );
});

test.each(seeds(1, 20))(
  "concurrent saves of one session succeed through a deployment and the leader's crash, seed %i",
  (seed) => {
    const cluster = new VirtualCluster({ seed, network: { latencyMs: [2, 10] } });
    const serving = new Map<string, Sessions>();
    const errors: string[] = [];
    let [saves, isFinished] = [0, false];
    const browse = async (user: number): Promise<void> => {
      for (;;) {
        if (isFinished) return;
        const [name, store] = [...serving][user % serving.size]!;
        const session = new Session(`save ${++saves}`, cluster.wallMs() + 100_000);
        await SAVES[user % 2]![1](store, session).catch((error: unknown) => {
          if (serving.has(name)) errors.push(String(error));
        });
        await cluster.sleep(200 * cluster.random());
      }
    };
    const start = async (name: string): Promise<void> => {
      let store!: Sessions;
      await cluster.launch({ name, discovery: "auto" }, (node, platform) => {
        node.on("trouble", () => {});
        store = new Sessions(virtualProgram(node, platform), SESSION_OPTIONS.resolve({}));
      });
      await store.ready();
      serving.set(name, store);
    };
    return cluster.run(async () => {
      for (const name of ["a", "b", "c"]) await start(name);
      await serving.get("a")!.set("id", new Session(null, cluster.wallMs() + 100_000));
      const browsing = [0, 1, 2, 3, 4, 5].map(browse);
      for (const name of ["a", "b", "c"]) {
        await start(`new ${name}`);
        serving.delete(name);
        await cluster.node(name).close();
        await cluster.sleep("1s");
      }
      const leader = cluster.node("new a").rings()[0]!.coordinator!;
      serving.delete(leader);
      await cluster.kill(leader);
      await cluster.sleep("8s");
      isFinished = true;
      await Promise.race([Promise.all(browsing), cluster.sleep("11s")]);
      expect(errors).toEqual([]);
      expect(saves).toBeGreaterThan(50);
    });
  },
);
