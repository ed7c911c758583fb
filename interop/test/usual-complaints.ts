/**
 * What Serf agents log about each other under faults, as `npm run soak` has shown: time-outs,
 * refused connections, and refutations. A reset connection is only usual if the reader of a state
 * was killed, or too slow on a busy machine.
 */
const USUAL = [
  /Was able to connect to NAME but other probes failed/u,
  /Refuting an? (?:suspect|dead|alive) message/u,
  /Failed fallback ping: .*(?:i\/o timeout|refused|EOF)/u,
  /Push\/Pull with NAME failed: .*(?:i\/o timeout|refused|EOF)/u,
  /failed to receive: .*i\/o timeout/iu,
  /Failed to send (?:error|ack): .*i\/o timeout/u,
  /Failed to push local state: .*reset by peer/u,
  // A member returns at another address, and gossip has not brought its leave to this agent.
  /Conflicting address for NAME|Name conflict for 'NAME'/u,
];

/**
 * Whether a cluster of only Serf agents would log this line, too. `Eight.complaints` has removed
 * names and numbers.
 */
export function isUsual(line: string): boolean {
  return USUAL.some((usual) => usual.test(line));
}

const LATE = [
  /other probes failed|Refuting a (?:suspect|dead) message|Failed fallback ping: .*timeout|i\/o timeout/u,
  // The agent asks again, and the test waits until it has joined.
  /agent: (?:error joining|Join failed)/u,
];

/** Whether a line says only that an answer or a stream was late, as on any busy machine. */
export function isLateness(line: string): boolean {
  return LATE.some((late) => late.test(line));
}
