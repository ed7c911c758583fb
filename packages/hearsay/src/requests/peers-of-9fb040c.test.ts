/** A request for a key whose owner lacks the handler, while the next in line runs 9fb040c. */
import { expect, test } from "vitest";
import { PeerTable } from "../composition/index.ts";
import { parseAddress, parseChannels, RecordedEffects, Sfc32 } from "../kernel/index.ts";
import type { Instant } from "../kernel/index.ts";
import type { RequestFailed } from "./events.ts";
import type { Effects } from "./partners.ts";
import { Requests } from "./requests.ts";
import { refusalOf } from "./wire.ts";
import type { RequestsMessage } from "./wire.ts";

/** This node owns the key. `old` refuses each question with `code`. */
function outcomeWith(code: "ERR_HANDLER" | "ERR_NO_HANDLER" | "ERR_QUEUE_FULL") {
  const peers = new PeerTable();
  const peer = peers.intern("old", parseAddress("10.0.0.2:1"));
  peers.setChannels(peer, parseChannels("j"));
  const requests = new Requests({ name: "new", peers });
  const posted: RequestsMessage[] = [];
  const events: unknown[] = [];
  const effects = Object.assign(new RecordedEffects(), {
    post: (_: unknown, message: RequestsMessage) => void posted.push(message),
    notify: (event: unknown) => void events.push(event),
    expect() {},
  }) as unknown as Effects;
  const give = (input: Parameters<Requests["handle"]>[0]): void =>
    requests.handle(input, 1 as Instant, new Sfc32(1), effects);
  const route = { to: "new", passesOn: true, line: { members: ["new", "old"], isWhole: true } };
  const asked = { handler: "price", key: "k", payload: undefined, isJson: false, timeoutMs: 1000 };
  const flags = { isStream: false, isRetry: false, isOwned: true };

  give({ type: "signal", signal: { type: "peerUp", peer } });
  give({ type: "command", command: { type: "request", id: 1, ...route, ...asked, ...flags } });
  const [question] = posted;
  if (question?.type !== "request") throw new Error("no question was sent");
  // A node of 9fb040c parses the value before it calls the handler.
  expect(question.isJson).toBe(true);
  expect(() => JSON.parse(new TextDecoder().decode(question.payload))).toThrow(SyntaxError);
  const message = refusalOf(question.id, code, "no", false);
  give({ type: "message", carrier: "link", peer, message } as Parameters<Requests["handle"]>[0]);
  give({ type: "command", command: { type: "route", id: 1, ...route } });

  expect(posted).toEqual([question]);
  return events as RequestFailed[];
}

test("if only that node has the handler, the error names it, its version and the cure", () => {
  expect(outcomeWith("ERR_HANDLER")).toMatchObject([
    {
      code: "ERR_NO_HANDLER",
      message: expect.stringMatching(/^new owns .*"price"; old has one, .*9fb040c.*upgrade it$/u),
    },
  ]);
});

test("if it lacks the handler too, the error says that no member has one", () => {
  expect(outcomeWith("ERR_NO_HANDLER")).toMatchObject([
    { code: "ERR_NO_HANDLER", message: expect.stringContaining("no member of the ring has") },
  ]);
});

test("another refusal says nothing about the handler, so the request waits", () => {
  expect(outcomeWith("ERR_QUEUE_FULL")).toEqual([]);
});
