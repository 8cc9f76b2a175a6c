/** How clients reach a component: by a Service, or by a route. */
import Type, { type Static, type TObject } from 'typebox';
import { block } from '../schema/block.ts';
import { dnsLabel, dnsName, oneOf, textMap } from '../schema/scalars.ts';

export const serviceBlock = () =>
  block(
    {
      type: oneOf(['ClusterIP', 'NodePort', 'LoadBalancer'], {
        default: 'ClusterIP',
        description: 'Type of the Service.',
      }),
      annotations: textMap({ default: {}, description: 'Annotations of the Service.' }),
    },
    { default: {}, description: 'The Service that clients use.' },
  );

export type ServiceSpec = Static<ReturnType<typeof serviceBlock>>;

// The fields that all routes of the Gateway API share.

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
