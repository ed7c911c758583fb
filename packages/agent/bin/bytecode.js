// Loads the files of a command with the bytecode that the build has stored, because compiling them takes a seventh of a command's time.
//
//     dist/program-HASH.js                               the source
//     dist/bytecode/v20.19.0-x64/program-HASH.js.bin     the same source, and V8's code cache twice
//
// See docs/decisions/0092-the-build-stores-bytecode.md.
"use strict";

const { existsSync, readFileSync } = require("node:fs");
const { join } = require("node:path");
const { Script } = require("node:vm");

const HEAD = Buffer.from("(function(exports,require,module,__filename,__dirname){");
const TAIL = Buffer.from("\n})");

/** @type {(dist: string) => string} */
const cacheFolderOf = (dist) => join(dist, "bytecode", `${process.version}-${process.arch}`);

/**
 * Returns a `require` for the files in `dist`.
 * @param {string} dist
 * @param {(name: string, source: Buffer, script: Script) => void} [onCompile]
 * @returns {(id: string) => unknown}
 */
function loaderOf(dist, onCompile) {
  const folder = cacheFolderOf(dist);
  return function load(id) {
    if (!id.startsWith("./")) return require(id);
    const filename = join(dist, id);
    const known = require.cache[filename];
    if (known !== undefined) return known.exports;
    const source = readFileSync(filename);
    const code = Buffer.concat([HEAD, source, TAIL]).toString();
    // A script cannot call `import()`.
    if (code.includes("import(")) return require(filename);
    const script = new Script(code, {
      filename,
      cachedData: bytecodeOf(join(folder, `${id}.bin`), source),
    });
    onCompile?.(id, source, script);
    const loaded = { id: filename, filename, exports: {}, loaded: true };
    require.cache[filename] = /** @type {NodeJS.Module} */ (loaded);
    script.runInThisContext()(loaded.exports, load, loaded, filename, dist);
    return loaded.exports;
  };
}

/** @type {(file: string, source: Buffer) => Buffer | undefined} */
function bytecodeOf(file, source) {
  if (!existsSync(file)) return undefined;
  let stored;
  try {
    stored = readFileSync(file);
  } catch {
    return undefined;
  }
  // V8 compares only the length of the source, and would ignore a patch of the same length.
  if (!source.equals(stored.subarray(0, source.length))) return undefined;
  // V8 crashes on a damaged cache. Comparing two copies is faster than loading a module with a checksum.
  const middle = (source.length + stored.length) >>> 1;
  const bytecode = stored.subarray(source.length, middle);
  return bytecode.equals(stored.subarray(middle)) ? bytecode : undefined;
}

module.exports = { cacheFolderOf, loaderOf };
