/**
 * Repair beside nodes of c5a98ea. They do not send the last field of a digest (`isNew`) and of a
 * publication in a delta (`ageMs`), and ignore both.
 * @module
 */

/**
 * How long a node waits for the digest of its first neighbour: c5a98ea sends none on a new link.
 * Many round trips in a data centre, and a short delay for the first publication.
 */
export const HANDSHAKE_TIMEOUT_MS = 100;

/**
 * The age of a publication from c5a98ea, which repairs none that is younger. With a higher guess,
 * a topic without history would drop messages that were published after it was opened.
 */
export const UNKNOWN_AGE_MS = 2000;
