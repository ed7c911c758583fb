/**
 * A program as users write it: two members find each other, and one sends the other a message. It fails unless a class is the
 * same whichever subpath it came from, and needs sockets, timers and cryptography.
 * @module
 */

/** An async function `meet`, which returns what the second member has received: `hello`. */
const MEET = `
async function meet() {
  const key = new Uint8Array(32).fill(7);
  const [a, b] = ["a", "b"].map((name) => createNode({ name, bind: "127.0.0.1:0", encryption: { keys: [key] } }));
  if (!(a instanceof HearsayNode)) throw new Error("two classes HearsayNode");
  await Promise.all([a.start(), b.start()]);
  const events = b.events();
  await b.join(a.address);
  await a.send("b", new TextEncoder().encode("hello"));
  for await (const event of events) {
    if (event.type !== "message") continue;
    await Promise.all([a.stop(), b.stop()]);
    return new TextDecoder().decode(event.payload);
  }
}
`;

/** For modules. */
export const IMPORTED = `import { createNode } from "hearsay";
import { HearsayNode } from "hearsay/runtime";
${MEET}`;

/** For scripts. */
export const REQUIRED = `const { createNode } = require("hearsay");
const { HearsayNode } = require("hearsay/runtime");
${MEET}`;

/** Prints what was heard. */
export const PRINT = "meet().then(console.log);\n";
