/** An instance of 0.3 sends no `isOpening`, ignores that field, and answers every `ask` at once. */
import type { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import * as Y from "yjs";
import { withEditors } from "./test/editors.ts";

interface Head {
  readonly type: string;
  readonly id?: number | undefined;
}

/** Plays an instance of 0.3 that has the document open. It encodes its messages itself, so that they keep the format of 0.3. */
async function instanceOf03(cluster: VirtualCluster) {
  const node = await cluster.launch({ name: "old", seeds: ["a"] });
  const document = new Y.Doc();
  const answers: unknown[] = [];
  const send = (member: string, head: object, body: Uint8Array): Promise<void> => {
    const json = Buffer.from(JSON.stringify({ ...head, name: "doc" }));
    const length = Buffer.alloc(4);
    length.writeUInt32BE(json.length);
    return channel.send(member, Buffer.concat([length, json, body]));
  };
  const channel = node.channel<Uint8Array>("hocuspocus/hocuspocus", {
    message(message, member) {
      const bytes = Buffer.from(message);
      const end = 4 + bytes.readUInt32BE();
      const { type, id } = JSON.parse(bytes.toString("utf8", 4, end)) as Head;
      const body = bytes.subarray(end);
      if (type === "ask") {
        const head = { type: "answer", id, facts: { isEdited: true } };
        void send(member, head, Y.encodeStateAsUpdate(document, body));
      }
      if (type === "answer") answers.push(id);
      if ((type === "answer" || type === "update") && body.length > 0) {
        Y.applyUpdate(document, body);
      }
    },
  });
  await cluster.sleep("5s");
  const ask = (member: string, id: number): Promise<void> =>
    send(member, { type: "ask", id }, Y.encodeStateVector(document));
  return { document, answers, send, ask };
}

test("an instance opens a document that 0.3 has open, and both get each other's edits", async () => {
  await withEditors(async ({ editors: [a], cluster }) => {
    const old = await instanceOf03(cluster);
    old.document.getText().insert(0, "o");
    await old.ask("a", 1);
    await a.open();
    expect(a.text()).toBe("o");
    a.type("a");
    await cluster.until(() => old.document.getText().toString() === "ao");
    old.document.getText().insert(0, "p");
    await old.send("a", { type: "update", isEdited: true }, Y.encodeStateAsUpdate(old.document));
    await cluster.until(() => a.text() === "aop");
  });
});

test("0.3 gets an answer to each ask, before, while and after an instance loads", async () => {
  await withEditors(async ({ editors: [a], storage, cluster }) => {
    storage.template = "t";
    const old = await instanceOf03(cluster);
    const ids = Array.from({ length: 40 }, (_, i) => i + 1);
    const opened = cluster.sleep(5).then(() => a.open());
    for (const id of ids) {
      void old.ask("a", id);
      await cluster.sleep(1);
    }
    await opened;
    await cluster.until(() => old.answers.length === ids.length);
    expect(new Set(old.answers)).toEqual(new Set(ids));
    expect([a.text(), old.document.getText().toString()]).toEqual(["t", "t"]);
  });
});
