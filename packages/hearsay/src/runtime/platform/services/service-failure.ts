/**
 * A failure of an external service, such as PostgreSQL or Kubernetes. Arbiters and discovery each
 * report it under their own error code.
 * @module
 */

interface FailureDetails {
  readonly expected: string;
  readonly received: string;
  readonly remedy: string;
  readonly cause?: unknown;
  /** False if the request certainly had no effect. @default true */
  readonly mayHaveRun?: boolean;
}

export class ServiceFailure extends Error {
  readonly expected: string;
  readonly received: string;
  readonly mayHaveRun: boolean;

  constructor({ expected, received, remedy, cause, mayHaveRun = true }: FailureDetails) {
    super(`expected ${expected}, got ${received}; ${remedy}`, { cause });
    this.expected = expected;
    this.received = received;
    this.mayHaveRun = mayHaveRun;
  }
}
