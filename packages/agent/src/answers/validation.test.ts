import { expect, test } from "vitest";
import { topicMessageSchema, topicsSchema } from "./topics.ts";
import { parsed } from "./validation.ts";

test("an answer with unknown fields is accepted unchanged", () => {
  const counts = { published: 1, waiting: 0, delivered: 1, subscribers: 0, missed: 0 };
  const answer = { topics: [{ name: "a", open: true, ...counts, age: 1 }], next: "b" };
  expect(parsed(JSON.stringify(answer), topicsSchema)).toEqual(answer);
});

test.for(["{", "null", '{"type":"future"}', '{"type":"missed","count":"1"}'])(
  "the event %s is skipped",
  (json) => {
    expect(parsed(json, topicMessageSchema)).toBeUndefined();
  },
);
