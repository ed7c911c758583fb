/** Lets a program answer the questions of `Instances`. "ready" is answered at once. */
export function answerWith(answer) {
  process.on("message", async ({ id, question }) => {
    process.send({ id, answer: question === "ready" ? true : await answer(question) });
  });
}
