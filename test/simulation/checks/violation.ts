/** A promise of the product does not hold. */
export class Violation extends Error {}
