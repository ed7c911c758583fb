/** The `pause` that the conformance suites of transports ask for. */
export function pause(ms: number): Promise<void> {
  // Real time: the suites poll with it, or watch that nothing comes.
  return new Promise((resolve) => setTimeout(resolve, ms));
}
