import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { API_VERSIONS, kinds } from '../../manifest/mod.ts';
import { operatorSchema } from '../../operator/options.ts';
import { ownVersion } from '../../runtime/command/mod.ts';
import { readTree } from '../tree.ts';
import { bundleFiles } from './olm.ts';

interface ServiceVersion {
  readonly metadata: { readonly annotations: Readonly<Record<string, string>> };
  readonly spec: {
    readonly version: string;
    readonly replaces: string;
    readonly install: {
      readonly spec: {
        readonly deployments: readonly {
          readonly spec: {
            readonly template: {
              readonly spec: {
                readonly containers: readonly { readonly args: readonly string[] }[];
              };
            };
          };
        }[];
      };
    };
  };
}

const files = bundleFiles(readTree(), ownVersion());
const file = files.find(({ path }) => path.endsWith('clusterserviceversion.yaml'));
const { metadata, spec } = parse(file?.text ?? '') as ServiceVersion;

test('every kind has a valid example in each version', () => {
  const examples = JSON.parse(metadata.annotations['alm-examples'] ?? '') as { kind: 'Topic' }[];
  const inEachVersion = API_VERSIONS.flatMap(() => Object.keys(kinds));
  expect(examples.map(({ kind }) => kind).toSorted()).toEqual(inEachVersion.toSorted());
  const problems = examples.flatMap((example) => {
    const answer = kinds[example.kind].read(example);
    return 'problems' in answer ? answer.problems : [];
  });
  expect(problems).toEqual([]);
});

test('the operator acts in the namespaces that OLM chooses, and its lease is in its own', () => {
  const [deployment] = spec.install.spec.deployments;
  const [role, ...args] = deployment?.spec.template.spec.containers[0]?.args ?? [];
  expect(role).toBe('operator');
  const names = args.map((argument) => argument.split('=', 1)[0] ?? '');
  expect(names.filter((name) => !(name in operatorSchema.options))).toEqual([]);
  expect(args).toContain('namespaces=$(NAMESPACES)');
  expect(names).not.toContain('leaseNamespace');
});

test('an installation of 0.3.0 is upgraded to it', () => {
  expect(spec.version).toBe(ownVersion());
  expect(spec.replaces).toMatch(/^gantry-operator\.v\d+\.\d+\.\d+$/);
  expect(spec.replaces).not.toBe(`gantry-operator.v${spec.version}`);
  expect(metadata.annotations['olm.skipRange']).toBe(`>=0.3.0 <${spec.version}`);
});
