/** Which folder of the broker may import which; see `parts.ts`. Each may import all folders below it. */
const order = [
  'features',
  'admin',
  'consume',
  'send',
  'kernel',
  'replication',
  'clients',
  'security',
  'storing',
  'tables',
  'config.ts',
  'metrics.ts',
];

/** The paths are inside `broker/`. */
function isAlsoAllowed(path: string, target: string): boolean {
  // The two lists collect what the features declare.
  if (path === 'config.ts') return target.endsWith('/options.ts');
  if (path === 'metrics.ts') return target.endsWith('/metrics.ts');
  // Nothing else may need an optional feature.
  if (target.startsWith('features/')) return false;
  // A `feature.ts` connects its folder with the kernel and with other features.
  return path.endsWith('/feature.ts') || target.endsWith('/options.ts');
}

export const brokerParts = {
  mayImport: Object.fromEntries(order.map((part, at) => [part, order.slice(at + 1)])),
  layers: order.map((part) => [part]),
  isAlsoAllowed,
};
