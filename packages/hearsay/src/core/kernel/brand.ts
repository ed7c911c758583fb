declare const brand: unique symbol;

/** A primitive that TypeScript does not let you mistake for another. */
export type Brand<Base, Name extends string> = Base & { readonly [brand]: Name };
