/**
 * Newline-delimited JSON, the framing of the minimal programs that measure a floor (the best
 * achievable figure).
 * @module
 */

/** Calls `receive` with the parsed value of each line that a socket receives. */
export function eachLine(socket, receive) {
  let rest = "";
  socket.on("error", () => {});
  socket.setEncoding("utf8").on("data", (chunk) => {
    const lines = (rest + chunk).split("\n");
    rest = lines.pop();
    for (const line of lines) receive(JSON.parse(line));
  });
}
