/**
 * How large a recording becomes.
 * @module
 */

// More reaches further back, and takes more disk.
/** The default of `maxBytes` of a recording. */
export const DEFAULT_RECORDING_BYTES: number = 64 << 20;
