/**
 * The size limit of a recording.
 * @module
 */

// A larger recording reaches further back in time, but takes more disk space.
/** The default of `maxBytes` of a recording. */
export const DEFAULT_RECORDING_BYTES: number = 64 << 20;
