/**
 * Asks the compiler's language server for a definition, as an editor does.
 * @see https://microsoft.github.io/language-server-protocol/
 * @module
 */
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath, pathToFileURL } from "node:url";
import { compiler } from "../../../scripts/bootstrap.mjs";

/**
 * @param {string} file The path of a one-line program.
 * @param {string} word The cursor is placed on the last occurrence of this word.
 * @returns {Promise<{ file: string, text: string }>} The file that the editor opens, and the rest
 * of the line after the cursor.
 */
export async function goToDefinition(file, word) {
  const server = spawn(process.execPath, [compiler, "--lsp", "--stdio"], {
    stdio: ["pipe", "pipe", "ignore"],
  });
  const send = (/** @type {object} */ message) => {
    const body = JSON.stringify({ jsonrpc: "2.0", ...message });
    server.stdin.write(`Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`);
  };
  const text = readFileSync(file, "utf8");
  const textDocument = {
    uri: pathToFileURL(file).href,
    languageId: "typescript",
    version: 1,
    text,
  };
  const position = { line: 0, character: text.lastIndexOf(word) };
  let target;
  send({
    id: 1,
    method: "initialize",
    params: { processId: null, rootUri: null, capabilities: {} },
  });
  for await (const { id, method, result } of messagesIn(server.stdout)) {
    if (method !== undefined) {
      if (id !== undefined && server.stdin.writable) send({ id, result: null });
    } else if (id === 1) {
      send({ method: "initialized", params: {} });
      send({ method: "textDocument/didOpen", params: { textDocument } });
      send({ id: 2, method: "textDocument/definition", params: { textDocument, position } });
    } else {
      target = result?.[0];
      server.stdin.end();
    }
  }
  if (target === undefined) throw new Error(`${word} in ${file} has no definition`);
  const opened = fileURLToPath(target.uri);
  const { line, character } = target.range.start;
  return {
    file: opened,
    text: readFileSync(opened, "utf8").split("\n")[line]?.slice(character) ?? "",
  };
}

/** @param {AsyncIterable<Buffer>} stream */
async function* messagesIn(stream) {
  let rest = Buffer.alloc(0);
  for await (const chunk of stream) {
    rest = Buffer.concat([rest, chunk]);
    for (;;) {
      const header = /^Content-Length: (\d+)\r\n\r\n/u.exec(rest.toString());
      if (header === null) break;
      const end = header[0].length + Number(header[1]);
      if (rest.length < end) break;
      yield JSON.parse(rest.toString("utf8", header[0].length, end));
      rest = rest.subarray(end);
    }
  }
}
