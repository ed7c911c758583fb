/**
 * Failures that name their likely cause.
 * @module
 */

/**
 * A failure that already has an explanation. A test case that catches it does not add another hint.
 */
export class Diagnosis extends Error {
  constructor(what: string, mistake?: string, options?: ErrorOptions) {
    super(mistake === undefined ? what : `${what}\nUsual mistake: ${mistake}.`, options);
  }
}

/**
 * Runs a check, and explains its failure with `mistake`, unless the failure is already explained.
 */
export function withHint<T>(mistake: string | undefined, check: () => T): T {
  try {
    return check();
  } catch (error) {
    if (error instanceof Diagnosis) throw error;
    throw new Diagnosis(messageOf(error), mistake, { cause: error });
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
