// The floor of a command: it sends one request to an agent, and prints the answer.
"use strict";

require("node:http").get(
  `http://${process.env.HEARSAY_HTTP}/v1/members`,
  { agent: false },
  (answer) => {
    answer.on("data", (piece) => process.stdout.write(piece));
  },
);
