import { expect, test } from "vitest";
import { admitGuests } from "../../../hearsay/src/core/composition/index.ts";
import { NEVER, NO_CHANNELS } from "../../../hearsay/src/core/kernel/index.ts";
import type { Message, MessageType, Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import {
  ANTI_ENTROPY_CHANNEL,
  ANTI_ENTROPY_MESSAGES,
  streamFrame,
} from "../../../hearsay/src/gossip/anti-entropy/wire.ts";
import { framed } from "../../../hearsay/src/gossip/scuttlebutt/protocol/frames.ts";
import { PULL, STATE_ACK2 } from "../../../hearsay/src/gossip/scuttlebutt/protocol/wire.ts";
import { streamMessageOf } from "./stream-messages.ts";

function read(messages: readonly MessageType[], bytes: Uint8Array): Message {
  return streamMessageOf({ wire: { messages } } as Tenant, bytes);
}

test("a comparison of stores on a stream is decoded", () => {
  const parts = [{ store: "range-1", step: 1, payload: Uint8Array.of(1) }];
  const message = { type: "comparison", parts } as const;
  expect(read(ANTI_ENTROPY_MESSAGES, streamFrame(message))).toEqual(message);
});

test("both messages of a state stream are decoded, although they have no prefix", () => {
  const digests = [{ owner: "a", generation: 1, version: 2 }];
  const pull = { type: "pull", digests } as const;
  const ack2 = { type: "ack2", wants: digests, deltas: [], stream: false } as const;
  expect(read([STATE_ACK2, PULL], framed(PULL, pull))).toEqual(pull);
  expect(read([STATE_ACK2, PULL], framed(STATE_ACK2, ack2))).toEqual(ack2);
});

test("a comparison of an application's protocol with a moved letter is decoded", () => {
  const wire = { channel: ANTI_ENTROPY_CHANNEL, messages: ANTI_ENTROPY_MESSAGES };
  const tenant: Tenant = { name: "antiEntropy", wire, deadline: NEVER, handle() {} };
  const [guest] = admitGuests([tenant], [tenant], () => NO_CHANNELS).tenants;
  const message = { type: "comparison", parts: [] } as const;
  expect(streamMessageOf(guest!, streamFrame(message))).toEqual(message);
});

test("bytes in another layout stay bytes", () => {
  const bytes = Uint8Array.of(0, 0, 0, 2, 8, 9);
  expect(read(ANTI_ENTROPY_MESSAGES, bytes)).toEqual({ type: "bytes", size: 6, bytes });
});
