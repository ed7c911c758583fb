/** Runs examples/chat, and prints what its node has chosen. */
import { sharedNode } from "hearsay";

await import(new URL("../../examples/chat/chat.mjs", import.meta.url).href);
console.log(sharedNode().describe());
