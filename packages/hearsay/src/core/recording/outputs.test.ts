import { expect, test, vi } from "vitest";
import type { NodeEffects } from "../composition/index.ts";
import type { StreamId } from "../kernel/index.ts";
import { Outputs } from "./outputs.ts";

test("a recorded node still requires handshakes of its host, and a replay has the same outputs", () => {
  const [recorded, replayed] = [new Outputs(false), new Outputs(false)];
  const requireHandshake = vi.fn<(stream: StreamId) => void>();
  recorded.begin({ requireHandshake } as unknown as NodeEffects);
  replayed.begin();
  for (const outputs of [recorded, replayed]) outputs.requireHandshake(7 as StreamId);
  expect(requireHandshake.mock.calls).toEqual([[7]]);
  expect(replayed.take()).toEqual(recorded.take());
});
