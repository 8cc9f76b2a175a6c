/** What work and distance cost in a fleet. Work that is not listed here takes no simulated time. */

export const PRICES = {
  /** Each read and write of a server's connection, with the work for its bytes. */
  transfer: { eachUs: 15, byteUs: 0.025 },
  /** What `metering.ts` counts in a broker. */
  store: { recordUs: 6, keyUs: 1 },
};

/** Each connection has 1 Gbit/s. */
export const LINKS = {
  delayUsMin: 200,
  delayUsMax: 1000,
  lendPercent: 0,
  cutPercent: 0,
  bytesPerSecond: 125e6,
};
