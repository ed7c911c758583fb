/** Documents, awareness and stores of Hocuspocus under faults, in virtual time. `checks/packages/frameworks` runs real clients. */
import { Connection } from "@hocuspocus/server";
import { afterEach, expect, test, vi } from "vitest";
import { applyAwarenessUpdate, Awareness, encodeAwarenessUpdate } from "y-protocols/awareness";
import * as Y from "yjs";
import { sized } from "../../../../scripts/gate.mjs";
import { createExtension } from "../entry/hocuspocus.ts";
import { withEditors } from "./test/editors.ts";
import type { Editor } from "./test/editors.ts";

afterEach(() => void vi.restoreAllMocks());

function announce(editor: Editor, user: string): void {
  const client = new Awareness(new Y.Doc());
  client.setLocalState({ user });
  const update = encodeAwarenessUpdate(client, [client.clientID]);
  applyAwarenessUpdate(editor.document().awareness, update, "a socket");
}

function usersAt(editor: Editor): unknown[] {
  return [...editor.document().awareness.getStates().values()].map(({ user }) => user).sort();
}

test("a document opens with the edits that are not stored, at once, and edits go to its holders only", async () => {
  await withEditors(async ({ editors: [a, b, c], storage, cluster }) => {
    storage.template = "t";
    await a.open();
    a.type("a");
    const began = cluster.now();
    await b.open();
    expect(b.text()).toBe("at");
    expect(cluster.now() - began).toBeLessThan(50);
    b.type("b".repeat(2 << 20));
    await cluster.until(() => a.document().getText().length === (2 << 20) + 2);
    expect(a.node.stats().streamBytesReceived).toBeGreaterThan(2 << 20);
    expect(c.node.stats().streamBytesReceived).toBeLessThan(100_000);
  });
});

test("an instance that stands still delays an opening until it is suspect, or goes on if it holds the document", async () => {
  await withEditors(async ({ editors: [a, b, c], cluster }) => {
    await a.open();
    a.type("a");
    cluster.pause("a", "4s");
    const held = b.open();
    const began = cluster.now();
    await c.open("other");
    expect(cluster.now() - began).toBeLessThan(4000);
    await held;
    expect(b.text()).toBe("a");
  });
});

test("one instance stores concurrent edits, with the context of their writer; a deletion is stored, too", async () => {
  await withEditors(async ({ editors, storage }) => {
    await Promise.all(editors.map((editor) => editor.open()));
    for (const editor of editors) editor.type(editor.node.name);
    await Promise.all(editors.map((editor) => editor.store()));
    expect(storage.stores).toEqual([expect.stringMatching(/^. writer$/u)]);
    expect(storage.text()).toBe("abc");
    editors[1].edit((text) => text.delete(0, 3));
    await editors[1].store();
    await Promise.all(editors.map((editor) => editor.close()));
    expect([storage.text(), storage.stores.length, storage.afterStores]).toEqual(["", 2, 2]);
    expect(editors.map(({ server }) => server.getDocumentsCount())).toEqual([0, 0, 0]);
  });
});

test("stores never overlap while all instances edit, and the last one has everything", async () => {
  await withEditors(async ({ editors, storage, cluster }) => {
    await Promise.all(editors.map((editor) => editor.open()));
    const write = async (editor: Editor): Promise<void> => {
      for (let i = 0; i < 10; i++) {
        editor.type("x");
        await Promise.all([editor.store(), cluster.sleep(cluster.random() * 700)]);
      }
    };
    await Promise.all(editors.map(write));
    expect([storage.text(), storage.overlaps]).toEqual(["x".repeat(30), 0]);
  });
});

test("an instance stores the edits of others before it unloads, and they do not store them again", async () => {
  await withEditors(async ({ editors: [a, b], storage }) => {
    await Promise.all([a.open(), b.open()]);
    await b.close();
    expect(storage.stores).toEqual([]);
    a.type("a");
    await b.open();
    await b.close();
    await a.close();
    expect([storage.text(), storage.stores]).toEqual(["a", ["b opener"]]);
  });
});

test("when an instance is killed, one other stores its edits, and the awareness of its clients goes", async () => {
  await withEditors(async ({ editors: [a, b, c], storage, cluster }) => {
    await Promise.all([a.open(), b.open()]);
    announce(a, "ann");
    announce(b, "bob");
    await c.open();
    expect(usersAt(c)).toEqual(["ann", "bob"]);
    a.type("a");
    await cluster.until(() => c.text() === "a");
    await cluster.kill("a");
    await cluster.sleep("20s");
    expect([storage.text(), storage.stores.length]).toEqual(["a", 1]);
    expect([usersAt(b), usersAt(c)]).toEqual([["bob"], ["bob"]]);
  });
});

test("a node that closes stores its edits at once, also when its server ends as a later part", async () => {
  await withEditors(async ({ editors: [a, b], storage, cluster }) => {
    b.node.onClose("server", () => b.close("second"));
    await Promise.all([a.open(), b.open("second")]);
    a.type("a");
    b.type("b", "second");
    const began = cluster.now();
    await Promise.all([a.node.close(), b.node.close()]);
    expect(cluster.now() - began).toBeLessThan(3000);
    expect([storage.text(), storage.text("second"), storage.stores.length]).toEqual(["a", "b", 2]);
  });
});

test.each(["pause", "cut"])("edits converge after a long %s, and are stored", async (fault) => {
  await withEditors(
    async ({ editors, storage, cluster }) => {
      const [a, b] = editors;
      await Promise.all(editors.map((editor) => editor.open()));
      if (fault === "cut") cluster.partition(["a"], ["b", "c"]);
      else cluster.pause("a");
      await cluster.sleep("20s");
      b.type("b");
      await b.store();
      if (fault === "pause") cluster.resume("a");
      a.type("a");
      await a.store();
      cluster.repair();
      await cluster.until(() => editors.every((editor) => editor.text() === "ab"));
      await cluster.until(() => storage.text() === "ab");
    },
    { policy: "all" },
  );
});

test("an instance that was declared dead does not erase what another has stored and unloaded", async () => {
  await withEditors(async ({ editors: [a, b], storage, cluster }) => {
    await a.open();
    a.type("a");
    cluster.pause("a");
    await cluster.sleep("20s");
    await b.open();
    b.type("b");
    await b.close();
    cluster.resume("a");
    await a.store();
    expect([storage.text(), a.text()]).toEqual(["ab", "ab"]);
  });
});

test.each([{}, { policy: "majority" }] as const)(
  "the smaller side of a cut stores only after the repair, and erases nothing: %j",
  async (options) => {
    await withEditors(async ({ editors: [a, b], storage, cluster }) => {
      await Promise.all([a.open(), b.open()]);
      cluster.partition(["a"], ["b", "c"]);
      await cluster.sleep("20s");
      a.type("a");
      const stored = a.store();
      b.type("b");
      await b.close();
      await cluster.sleep("5s");
      expect(storage.text()).toBe("b");
      cluster.repair();
      await stored;
      expect(storage.text()).toBe("ab");
    }, options);
  },
);

test("with a database, only one side of a partition stores by default", async () => {
  await withEditors(
    async ({ editors, storage, cluster }) => {
      await Promise.all(editors.map((editor) => editor.open()));
      cluster.partition(["a"], ["b", "c"]);
      await cluster.sleep("20s");
      let stored = 0;
      const stores = editors.slice(0, 2).map((editor, i) => {
        editor.type(`${i}`);
        return editor.store().then(() => stored++);
      });
      await cluster.sleep("5s");
      expect(stored).toBe(1);
      cluster.repair();
      await Promise.all(stores);
      expect([...storage.text()].toSorted()).toEqual(["0", "1"]);
    },
    {},
    true,
  );
});

test("reading the storage again does not double a template", async () => {
  await withEditors(async ({ editors: [a, , c], storage }) => {
    storage.template = "t";
    await a.open();
    a.type("a");
    await c.node.close();
    await a.close();
    expect(storage.text()).toBe("at");
  });
});

test("a hook that throws reaches Hocuspocus and ends the turn, and a failed load holds nothing", async () => {
  const logged = vi.spyOn(console, "error").mockImplementation(() => {});
  vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  await withEditors(async ({ editors: [a, b, c], storage, cluster }) => {
    await Promise.all([a.open(), b.open()]);
    storage.broken.add("a").add("c");
    await expect(c.open()).rejects.toThrow("the storage is down");
    a.type("a");
    await a.store();
    expect(logged).toHaveBeenLastCalledWith(
      expect.stringContaining("Document stays in memory"),
      new Error("the storage is down"),
    );
    cluster.pause("c");
    await b.close();
    expect([storage.text(), storage.stores]).toEqual(["a", ["b opener"]]);
  });
});

test("if an instance cannot store before it unloads, that is a trouble, and another holder stores", async () => {
  vi.spyOn(console, "error").mockImplementation(() => {});
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  await withEditors(async ({ editors: [a, b], storage, cluster }) => {
    await Promise.all([a.open(), b.open()]);
    a.type("a");
    await cluster.until(() => b.text() === "a");
    storage.broken.add("b");
    await b.close();
    await cluster.until(() => storage.text() === "a");
    expect(warn.mock.calls).toMatchObject([[{ code: "ERR_HANDLER" }]]);
  });
});

test("many documents share one ring, and all are stored", async () => {
  await withEditors(async ({ editors: [a, b], storage }) => {
    const names = Array.from({ length: sized(100, 5000) }, (_, i) => `document ${i}`);
    await Promise.all(names.flatMap((name) => [a.open(name), b.open(name)]));
    for (const name of names) a.type("a", name);
    await Promise.all(names.map((name) => a.store(name)));
    expect(storage.stores).toHaveLength(names.length);
    expect([a.node.rings().length, a.node.jobs().length]).toEqual([1, 0]);
  });
}, 600_000);

test("a filtered broadcast stays on its instance, and sendStateless stays private", async () => {
  using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  await withEditors(async ({ editors: [a, b], cluster }) => {
    const [here, there] = [await a.open(), await b.open()];
    const connect = (document: typeof here, role: string) => {
      const seen: string[] = [];
      const send = (bytes: Uint8Array): void =>
        void seen.push(
          ...(Buffer.from(bytes)
            .toString()
            .match(/to \w+/gu) ?? []),
        );
      const socket = { send, readyState: 1 } as never;
      return { seen, connection: new Connection(socket, {} as never, document, role, { role }) };
    };
    const clients = [connect(here, "admin"), connect(here, "guest"), connect(there, "guest")];
    const hook = vi.fn<(payload: object) => Promise<void>>();
    a.server.configuration.extensions.push({ beforeBroadcastStateless: hook });
    clients[1]?.connection.sendStateless("to one");
    for (const text of ["to admins", "to admins"])
      here.broadcastStateless(text, ({ context }) => context.role === "admin");
    here.broadcastStateless("to all");
    await cluster.sleep("1s");
    for (const document of [here, there]) document.flush();
    expect(clients.map(({ seen }) => seen)).toEqual([
      ["to admins", "to admins", "to all"],
      ["to one", "to all"],
      ["to all"],
    ]);
    expect(hook).toHaveBeenCalledTimes(3);
    expect(warn.mock.calls).toMatchObject([[{ code: "ERR_OPTION", option: "filter" }]]);
  });
});

test("bad options, an old Hocuspocus and another copy of yjs are refused", async () => {
  await withEditors(async ({ editors: [{ node }] }) => {
    const refused = expect.objectContaining({ code: "ERR_OPTION" });
    for (const options of [null, { key: "" }, { host: "x" }, { key: "x", policy: "most" }, {}]) {
      expect(() => createExtension(node, options as never)).toThrow(refused);
    }
    type Hooks = Record<"onConfigure" | "onLoadDocument", (payload: object) => unknown>;
    const hooks = createExtension(node, { key: "other" }) as unknown as Hooks;
    expect(() => hooks.onConfigure({ instance: {}, version: "2.13.7" })).toThrow(
      /2\.15\.3 or later/u,
    );
    await expect(hooks.onLoadDocument({ document: {} })).rejects.toThrow(
      /different copies of yjs/u,
    );
  });
});
