declare const brand: unique symbol;

/**
 * A branded primitive type, which TypeScript distinguishes from other types with the same base
 * type.
 */
export type Brand<Base, Name extends string> = Base & { readonly [brand]: Name };
