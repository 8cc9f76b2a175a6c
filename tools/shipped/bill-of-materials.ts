/**
 * The bill of materials for scanners, in CycloneDX 1.6. It has neither a time nor a serial number,
 * so that the same sources give the same bytes.
 */
import type { Shipped } from './packages.ts';

/** Scanners find it by this ending. */
export const BILL_OF_MATERIALS = 'sbom.cdx.json';

export type Product = Pick<Shipped, 'name' | 'version' | 'licence'>;

export function billOfMaterials(product: Product, shipped: readonly Shipped[]): string {
  const own = identity(product, 'npm');
  const components = shipped.map(component);
  const bill = {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: { component: { type: 'application', ...own } },
    components,
    dependencies: [{ ref: own.purl, dependsOn: components.map(({ purl }) => purl) }],
  };
  return `${JSON.stringify(bill, null, 2)}\n`;
}

function component(shipped: Shipped) {
  const { form, sha512 } = shipped;
  return {
    ...(form === 'runtime'
      ? // Databases of vulnerabilities know Node by its CPE.
        { type: 'application', ...identity(shipped, 'generic'), cpe: cpeOfNode(shipped.version) }
      : { type: 'library', ...identity(shipped, form === 'system' ? 'deb/debian' : 'npm') }),
    ...(sha512 !== undefined && { hashes: [{ alg: 'SHA-512', content: sha512 }] }),
    properties: [{ name: 'gantry:form', value: form }],
  };
}

function identity({ name, version, licence }: Product, type: 'npm' | 'generic' | 'deb/debian') {
  const purl = `pkg:${type}/${name.replace('@', '%40')}@${encodeURIComponent(version)}`;
  return { 'bom-ref': purl, name, version, purl, licenses: [{ expression: licence }] };
}

function cpeOfNode(version: string): string {
  return `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*`;
}
