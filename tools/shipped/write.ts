/** Writes the bill of materials and the third-party notices from one list (ADR 20). */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BILL_OF_MATERIALS, billOfMaterials } from './bill-of-materials.ts';
import { NOTICES, notices } from './notices.ts';
import { manifestIn, type Shipped } from './packages.ts';

export function writeShipped(folder: string, shipped: readonly Shipped[]): void {
  const { name, version, license = 'NOASSERTION' } = manifestIn();
  const product = { name, version, licence: license };
  // npm may install one version of a package in several folders.
  const once = new Map(shipped.map((one) => [`${one.name} ${one.version}`, one]));
  const sorted = [...once]
    .toSorted(([left], [right]) => (left < right ? -1 : 1))
    .map(([, one]) => one);
  writeFileSync(join(folder, BILL_OF_MATERIALS), billOfMaterials(product, sorted));
  writeFileSync(join(folder, NOTICES), notices(product, sorted));
}
