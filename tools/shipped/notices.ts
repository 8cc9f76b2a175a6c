/** The third-party notices for people: each piece of shipped software with its licence text. */
import type { Product } from './bill-of-materials.ts';
import type { Shipped } from './packages.ts';

export const NOTICES = 'THIRD-PARTY-NOTICES.txt';

const RULE = '='.repeat(80);

export function notices(product: Product, shipped: readonly Shipped[]): string {
  const opening = `${product.name} ${product.version} comes with the following software of others, each under its own licence.`;
  const sections = shipped.map(({ name, version, licence, licenceText }) => {
    return `${RULE}\n${name} ${version} (${licence})\n${RULE}\n\n${licenceText}`;
  });
  return `${[opening, ...sections].join('\n\n')}\n`;
}
