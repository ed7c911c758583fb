import { expect, test, vi } from "vitest";
import type { PeerId, SessionInput } from "../../core/kernel/index.ts";
import { ChangeSender } from "./change-sender.ts";
import type { Change } from "./messages.ts";

test.for(["sessionFree", "sessionDown"])(
  "a peer with a full session gets no changes until %s",
  (type) => {
    const sender = new ChangeSender({} as never);
    const effects = { post: vi.fn<(peer: PeerId) => void>(), drop() {} };
    const post = (peer: number) =>
      sender.post({ type: "change" } as Change, peer as PeerId, { effects } as never);
    sender.onSession({ type: "sessionFull", peer: 1 } as SessionInput);
    expect([post(1), post(2)]).toEqual([false, true]);
    sender.onSession({ type, peer: 1 } as SessionInput);
    expect([post(1), effects.post.mock.calls.map(([peer]) => peer)]).toEqual([true, [2, 1]]);
  },
);
