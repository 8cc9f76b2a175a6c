/** Image and version: fields directly in the spec of every component. */
import Type, { type Static, type TObject } from 'typebox';
import type { Rule } from '../schema/rule.ts';
import { oneOf } from '../schema/scalars.ts';

export const imageFields = {
  version: Type.Optional(
    Type.String({
      pattern: '^[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.-]+)?$',
      expected: 'a version such as 1.4.0',
      description: 'Version of Gantry to run. If left out, the cluster or the operator sets it.',
    }),
  ),
  image: Type.Optional(
    Type.String({ minLength: 1, description: 'Full image reference; overrides `version`.' }),
  ),
  imagePullPolicy: oneOf(['Always', 'IfNotPresent', 'Never'], {
    default: 'IfNotPresent',
    description: 'When the node pulls the image.',
  }),
  imagePullSecrets: Type.Array(Type.String({ minLength: 1 }), {
    default: [],
    description: 'Names of Secrets with registry credentials.',
  }),
};

export type ImageSpec = Static<TObject<typeof imageFields>>;

const REFUSED_VERSIONS = ['0.0.', '0.1.', '0.2.'];

export const versionRule: Rule = {
  path: 'spec.version',
  // The API server would refuse `matches` as too costly, because the text has no maximum length.
  cel: `!has(self.version) || !(${REFUSED_VERSIONS.map((start) => `self.version.startsWith('${start}')`).join(' || ')})`,
  message: 'expected 0.3.0 or later',
};
