/** The releases of RocketMQ that the tests run. */
export const RELEASES = ['5.3.3', '5.5.1'] as const;

export type Release = (typeof RELEASES)[number];

/** The values of PEER_JARS. */
export const JARS = { '5.3.3': 'server', '5.5.1': 'newer' } as const;

/** Whether 5.5.1 has the request with this code, and 5.3.3 has not. */
export function isNewerRequest(code: number): boolean {
  return (code >= 5001 && code <= 5003) || (code >= 200_070 && code <= 200_079);
}
