/** `monitoring` of a RocketMQCluster: the objects for Prometheus and Grafana, and single alerts. */
import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import { integer, oneOf } from '../schema/scalars.ts';

const presence = (description: string) =>
  oneOf(['Auto', 'Enabled', 'Disabled'], { default: 'Auto', description });

const alertTuning = block({
  enabled: Type.Optional(Type.Boolean({ description: 'False switches it off.' })),
  threshold: Type.Optional(
    integer(0, 2 ** 31 - 1, { description: 'In the unit that the list of alerts names.' }),
  ),
  for: Type.Optional(
    // Prometheus refuses all rules of a cluster for one duration with its units in the wrong order.
    Type.String({
      pattern: '^[0-9]{1,4}[smhd]$',
      expected: 'a time with one unit, such as 90s, 10m, 2h or 1d',
      maxLength: 5,
      description: 'How long the problem lasts before it fires.',
    }),
  ),
  severity: Type.Optional(oneOf(['critical', 'warning', 'info'], { description: 'Its label.' })),
});

export type AlertTuning = Static<typeof alertTuning>;

export type AlertTunings = Readonly<Record<string, AlertTuning>>;

export const monitoringBlock = () =>
  block(
    {
      podMonitor: presence(
        'A PodMonitor for its pods; Auto: if Kubernetes has that kind, which is checked repeatedly.',
      ),
      prometheusRule: presence(
        'A PrometheusRule with its recording and alerting rules; Auto: likewise.',
      ),
      // The operator checks the names. As an enum, they would invalidate stored specs when an alert goes.
      alerts: Type.Optional(
        Type.Unsafe<AlertTunings>({
          type: 'object',
          additionalProperties: alertTuning,
          maxProperties: 128,
          description: 'Changes single alerts, by name.',
        }),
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
