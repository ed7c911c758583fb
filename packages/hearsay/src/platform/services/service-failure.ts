/**
 * What goes wrong with PostgreSQL or Kubernetes. Arbiters and discovery each report it under their own code.
 * @module
 */

interface FailureDetails {
  readonly expected: string;
  readonly received: string;
  readonly cure: string;
  readonly cause?: unknown;
}

export class ServiceFailure extends Error {
  readonly expected: string;
  readonly received: string;

  constructor({ expected, received, cure, cause }: FailureDetails) {
    super(`expected ${expected}, got ${received}; ${cure}`, { cause });
    this.expected = expected;
    this.received = received;
  }
}
