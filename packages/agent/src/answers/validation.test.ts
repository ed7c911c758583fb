import { expect, test } from "vitest";
import { topicMessageSchema, topicsSchema } from "./topics.ts";
import { parsed } from "./validation.ts";

const topic = { name: "a", open: true, published: 1, delivered: 1, subscribers: 0, missed: 0 };

test.for([
  ["an older agent, which lacks a field", { topics: [topic] }],
  ["a newer agent, with unknown fields", { topics: [{ ...topic, waiting: 0, age: 1 }], next: "b" }],
] as const)("the answer of %s is accepted unchanged", ([, answer]) => {
  expect(parsed(JSON.stringify(answer), topicsSchema)).toEqual(answer);
});

test.for(["{", "null", '{"type":"future"}', '{"type":"missed","count":"1"}'])(
  "the event %s is skipped",
  (json) => {
    expect(parsed(json, topicMessageSchema)).toBeUndefined();
  },
);
