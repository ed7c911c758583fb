/**
 * A plugin for vitest that makes simulations in tests faster.
 *
 * vitest reads each imported name through a getter, and through another one for each `index.ts` on the way. This plugin replaces
 * the getters of a module by their values when the module has run. That is safe because the sources export only constants, and
 * have no circles of imports.
 * @module
 */

const SOURCES = /\/packages\/[\w-]+\/src\/.+(?<!\.test)\.ts$/u;

/** Making an object a prototype lets V8 take its properties for constants. */
const REPLACE_GETTERS = `
for (const [name, value] of Object.entries(__vite_ssr_exports__)) {
  Object.defineProperty(__vite_ssr_exports__, name, { value, writable: true });
}
for (const _ in Object.create(__vite_ssr_exports__)) break;
`;

/** @type {import("vitest/config").Plugin} */
export const plainExports = {
  name: "plain-exports",
  enforce: "post",
  transform: (code, id) => (SOURCES.test(id) ? { code: code + REPLACE_GETTERS, map: null } : null),
};
