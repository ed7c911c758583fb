/**
 * A failure of an external service, such as PostgreSQL or Kubernetes. Arbiters and discovery each
 * report it under their own error code.
 * @module
 */

interface FailureDetails {
  readonly expected: string;
  readonly received: string;
  readonly cure: string;
  readonly cause?: unknown;
  /** False if the request certainly had no effect. @default true */
  readonly mayHaveRun?: boolean;
}

export class ServiceFailure extends Error {
  readonly expected: string;
  readonly received: string;
  readonly mayHaveRun: boolean;

  constructor({ expected, received, cure, cause, mayHaveRun = true }: FailureDetails) {
    super(`expected ${expected}, got ${received}; ${cure}`, { cause });
    this.expected = expected;
    this.received = received;
    this.mayHaveRun = mayHaveRun;
  }
}
