/**
 * The secret of the benchmarks' nodes, so that they encrypt as they do in production.
 * @module
 */
export const SECRET = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";
