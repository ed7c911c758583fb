/**
 * A typical user program: two members find each other, and one sends a message to the other. The
 * program needs sockets, timers and cryptography, and it fails if two subpaths export different
 * copies of a class.
 * @module
 */

/**
 * The source of an async function `meet`, which returns the message that the second member has
 * received: `hello`.
 */
const MEET = `
async function meet() {
  const key = new Uint8Array(32).fill(7);
  const [a, b] = ["a", "b"].map((name) => createNode({ name, bind: "127.0.0.1:0", encryption: { keys: [key] } }));
  if (HearsayError !== KernelError) throw new Error("two classes HearsayError");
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

/** The program as an ES module. */
export const IMPORTED = `import { createNode, HearsayError } from "hearsay";
import { HearsayError as KernelError } from "hearsay/kernel";
${MEET}`;

/** The program as a CommonJS module. */
export const REQUIRED = `const { createNode, HearsayError } = require("hearsay");
const { HearsayError: KernelError } = require("hearsay/kernel");
${MEET}`;

/** A statement that runs the program and prints the received message. */
export const PRINT = "meet().then(console.log);\n";
