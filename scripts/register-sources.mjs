/**
 * Registers the hooks of `source-hooks.mjs` when it is loaded with `node --import`.
 * @module
 */
import modules from "node:module";

// Node.js 20 has only `register`, which later versions deprecate.
if ("registerHooks" in modules && typeof modules.registerHooks === "function") {
  modules.registerHooks(await import("./source-hooks.mjs"));
} else {
  modules.register("./source-hooks.mjs", import.meta.url);
}
