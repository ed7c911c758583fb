/** The configuration of `npm run soak`, which takes hours and is not part of the test suite. */
import { defineConfig } from "vitest/config";

export default defineConfig({
  test: { include: ["interop/soak.ts"], root: new URL("..", import.meta.url).pathname },
});
