/** What the operator of this version makes of manifests that were written for an earlier one. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { componentObjects, readManifest } from '../manifest/mod.ts';
import { EARLIER_VERSIONS, ownVersion } from '../runtime/command/mod.ts';

const QUICKSTART = readFileSync(new URL('../examples/quickstart.yaml', import.meta.url), 'utf8');

/** The Kubernetes objects of the quickstart with one more field, from an operator of a version. */
function rendered(field: string, operator: string): string {
  const text = QUICKSTART.replace('spec:', `spec:\n  ${field}`);
  return JSON.stringify(componentObjects(readManifest(text, { file: 'it.yaml' }), operator));
}

function imagesIn(objects: string): string[] {
  const images = [...objects.matchAll(/"image":"([^"]+)"/g)].map(([, image = '']) => image);
  return [...new Set(images)];
}

describe.each(EARLIER_VERSIONS)('after an upgrade of the operator from %s', (earlier) => {
  test('a cluster that names that version keeps its image, and no object changes', () => {
    const objects = rendered(`version: ${earlier}`, ownVersion());
    expect(imagesIn(objects)).toEqual([`gantry:${earlier}`]);
    expect(objects).toBe(rendered(`version: ${earlier}`, earlier));
  });

  test('a cluster that names the image of that version keeps it', () => {
    const image = `registry.example/gantry:${earlier}`;
    expect(imagesIn(rendered(`image: ${image}`, ownVersion()))).toEqual([image]);
  });

  test('a cluster that names neither gets another image: that of the operator', () => {
    expect(ownVersion()).not.toBe(earlier);
    expect(imagesIn(rendered('', ownVersion()))).toEqual([`gantry:${ownVersion()}`]);
  });
});
