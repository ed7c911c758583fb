/** A hook `onLoadDocument` that builds the document from stored text does not double its content. */
import { afterEach, describe, expect, test, vi } from "vitest";
import * as Y from "yjs";
import { withEditors } from "./test/editors.ts";

afterEach(() => void vi.restoreAllMocks());

function documentOf(text: string): Y.Doc {
  const document = new Y.Doc();
  document.getText().insert(0, text);
  return document;
}

const encoded = (text: string): Uint8Array => Y.encodeStateAsUpdate(documentOf(text));

describe.each<[string, (text: string, document: Y.Doc) => unknown]>([
  ["returns a new document", documentOf],
  ["inserts the text", (text, document) => document.getText().insert(0, text)],
])("a hook that %s", (_, build) => {
  test("leaves the content and unsaved edits alone at each visit of another instance", async () => {
    await withEditors(async ({ editors: [a, b], storage, cluster }) => {
      storage.build = build;
      storage.saved.set("doc", encoded("t"));
      await a.open();
      for (const expected of ["at", "aat"]) {
        a.type("a");
        await b.open();
        await cluster.sleep(100);
        expect([a.text(), b.text()]).toEqual([expected, expected]);
        await b.close();
        expect(storage.text()).toBe(expected);
      }
    });
  });

  test("builds the content once when instances open the document at about the same time", async () => {
    await withEditors(async ({ editors, storage, cluster }) => {
      storage.build = build;
      for (let i = 0; i < 60; i++) {
        const name = `document ${i}`;
        storage.saved.set(name, encoded("t"));
        const opened = editors.map(async (editor) => {
          await cluster.sleep(cluster.random() * (i % 6) ** 2);
          await editor.open(name);
        });
        await Promise.all(opened);
        await cluster.sleep(10);
        expect(editors.map((editor) => editor.text(name))).toEqual(["t", "t", "t"]);
      }
    });
  });

  test("fails to load, and doubles nothing, if the first store completes between its calls", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    await withEditors(async ({ editors: [a, b], storage, cluster }) => {
      storage.build = build;
      await a.open();
      a.type("a");
      void cluster.sleep(10).then(() => storage.saved.set("doc", encoded("a")));
      await expect(b.open()).rejects.toMatchObject({ code: "ERR_STATE" });
      await b.open();
      await cluster.sleep(100);
      expect([a.text(), b.text()]).toEqual(["a", "a"]);
      expect(warn.mock.calls).toMatchObject([[{ code: "ERR_STATE" }]]);
    });
  });
});

test("an instance loads although the one before it fails, or is killed while it loads", async () => {
  vi.spyOn(console, "error").mockImplementation(() => {});
  await withEditors(async ({ editors: [a, b], storage, cluster }) => {
    storage.template = "t";
    storage.broken.add("a");
    await Promise.all([expect(a.open()).rejects.toThrow("the storage is down"), b.open()]);
    storage.build = (_, document) => void document.getText().insert(0, "t");
    a.open("other").catch(() => {});
    const opened = b.open("other");
    await cluster.sleep(10);
    await cluster.kill("a");
    await opened;
    expect([b.text(), b.text("other")]).toEqual(["t", "t"]);
  });
});

test("hooks with a binary storage get the real document, and add what the replicas lack", async () => {
  await withEditors(async ({ editors: [a, b, c], storage, cluster }) => {
    storage.template = "t";
    await a.open();
    expect(storage.loaded.has(await b.open())).toBe(true);
    storage.saved.set("doc", encoded("s"));
    expect(storage.loaded.has(await c.open())).toBe(true);
    await cluster.until(() => [a, b, c].every((editor) => editor.text() === "st"));
  });
});
