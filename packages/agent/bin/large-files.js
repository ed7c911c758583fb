// Lets `require` read the large files of the bundle in pieces, which saves an idle agent 5 MB on Linux.
//
// Node reads a whole file into one block from `malloc`. When glibc frees such a block, it raises its thresholds to that size
// (M_MMAP_THRESHOLD in mallopt(3)). From then on it keeps the memory that V8's parser has freed, and does not give it back.
"use strict";

const { closeSync, openSync, readSync, statSync } = require("node:fs");
const { join, sep } = require("node:path");
const { StringDecoder } = require("node:string_decoder");

const DIST = join(__dirname, "..", "dist", sep);
/** Half of glibc's initial threshold, because Node's block grows by doubling. */
const PIECE_BYTES = 64 * 1024;

function readInPieces(file) {
  const piece = Buffer.allocUnsafeSlow(PIECE_BYTES);
  const decoder = new StringDecoder();
  const texts = [];
  const descriptor = openSync(file, "r");
  try {
    for (let bytes; (bytes = readSync(descriptor, piece)) > 0;) {
      texts.push(decoder.write(piece.subarray(0, bytes)));
    }
  } finally {
    closeSync(descriptor);
  }
  return texts.join("");
}

const load = require.extensions[".js"];
require.extensions[".js"] = (module, file) => {
  if (!file.startsWith(DIST) || statSync(file).size <= PIECE_BYTES) return load(module, file);
  return module["_compile"](readInPieces(file), file);
};
