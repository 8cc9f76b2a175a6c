/** The fields that all routes of the Gateway API share. */
import Type, { type Static, type TObject } from 'typebox';
import { block } from '../schema/block.ts';
import { dnsLabel, dnsName, textMap } from '../schema/scalars.ts';

export const routeFields = () => ({
  gateway: block(
    {
      name: dnsName('Name of the Gateway.'),
      namespace: Type.Optional(dnsLabel({ description: 'By default that of the route.' })),
      sectionName: Type.Optional(dnsName('One of its listeners; by default all that fit.')),
    },
    { description: 'The Gateway that serves the route.' },
  ),
  annotations: textMap({ default: {}, description: 'Annotations of the route.' }),
});

export type RouteSpec = Static<TObject<ReturnType<typeof routeFields>>>;
