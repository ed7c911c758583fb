/**
 * For `node --import`: registers the hooks of `source-hooks.mjs`.
 * @module
 */
import modules from "node:module";

// Node.js 20 has only `register`, which later versions deprecate.
if ("registerHooks" in modules && typeof modules.registerHooks === "function") {
  modules.registerHooks(await import("./source-hooks.mjs"));
} else {
  modules.register("./source-hooks.mjs", import.meta.url);
}
