/** Fields for access and monitoring: authentication, network policy and monitoring objects. */
import Type from 'typebox';
import { block } from '../schema/block.ts';
import { oneOf } from '../schema/scalars.ts';

export const authBlock = () =>
  block(
    {
      enabled: Type.Boolean({ default: false, description: 'Whether users must authenticate.' }),
      adminSecretName: Type.Optional(
        Type.String({ description: 'Secret with the first administrator.' }),
      ),
    },
    { default: {}, description: 'Authentication and authorization.' },
  );

export const networkPolicyBlock = () =>
  block(
    {
      enabled: Type.Boolean({
        default: false,
        description: 'Whether only peers and clients may connect.',
      }),
    },
    { default: {}, description: 'NetworkPolicy of the pods.' },
  );

const presence = (description: string) =>
  oneOf(['Auto', 'Enabled', 'Disabled'], { default: 'Auto', description });

export const monitoringBlock = () =>
  block(
    {
      podMonitor: presence(
        'A PodMonitor for its pods; Auto: if Kubernetes has that kind, which is checked repeatedly.',
      ),
      prometheusRule: presence(
        'A PrometheusRule with its recording and alerting rules; Auto: likewise.',
      ),
      dashboards: Type.Boolean({
        default: false,
        description: 'A ConfigMap with a Grafana dashboard of it, labelled grafana_dashboard.',
      }),
    },
    {
      default: {},
      description: 'What the monitoring stack is given, with the labels of the cluster.',
    },
  );
