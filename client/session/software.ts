/**
 * How a member describes itself in its running info. The version in the header of a request cannot say
 * this: it is the release of RocketMQ whose protocol the client speaks, and brokers choose features by it.
 */
export const SOFTWARE_NAME = 'gantry-client';
/** A test compares the version with that of the package. */
export const SOFTWARE = `${SOFTWARE_NAME} 0.4.0`;
/** In the table `userConsumerInfo`, each open problem has this key and a number. */
export const PROBLEM_KEY = 'problem ';
