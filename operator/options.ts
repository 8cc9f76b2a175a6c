/** Every option of `gantry operator`. */
import {
  type ConfigOf,
  everyRole,
  flag,
  integer,
  type Schema,
  text,
} from '../runtime/config/mod.ts';
import { WINDOW_PATTERN } from './cluster/upgrades/upgrade-window.ts';
import { findLabelSelector } from './kube/objects/label-selector.ts';
import { LOCAL_RUNBOOK_URL } from './monitoring/rule.ts';

const NAMESPACE = '[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?';

const operatorOptions = {
  kubeconfig: text({
    fallback: '',
    doc: 'The kubeconfig file; empty: `KUBECONFIG`, `~/.kube/config`, or the account of the pod.',
  }),
  namespaces: text({
    fallback: '',
    pattern: new RegExp(`^(?:${NAMESPACE}(?:,${NAMESPACE})*)?$`),
    expected: 'namespaces separated by commas',
    doc: 'The namespaces to manage, which needs a Role in each; empty: all, which needs a ClusterRole.',
  }),
  selector: text({
    fallback: '',
    doc: 'Labels of the objects to act on, as in `kubectl get -l`; empty: every object.',
  }),
  concurrency: integer({
    fallback: 10,
    min: 1,
    max: 100,
    outside: 'refused',
    doc: 'Objects of one kind that are reconciled at once.',
  }),
  leaderElection: flag({
    fallback: true,
    doc: 'Act only while holding the lease. Turn it off only if there is certainly no second operator.',
  }),
  leaseName: text({
    fallback: 'gantry-operator',
    pattern: /^[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?$/,
    expected: 'a name of small letters, digits and dashes',
    doc: 'Name of the lease. Operators with different selectors need different leases.',
  }),
  leaseNamespace: text({
    fallback: '',
    pattern: new RegExp(`^(?:${NAMESPACE})?$`),
    expected: 'a namespace',
    doc: 'Namespace of the lease; empty: the one of the kubeconfig or of the pod.',
  }),
  imageRepository: text({
    fallback: 'gantry',
    pattern: /^[a-z0-9]\S*[^\s:/]$/,
    expected: 'a repository of images without a tag, as in registry.example/gantry',
    doc: 'Repository for components whose manifest names no `image`; the tag is the version.',
  }),
  upgradePause: integer({
    fallback: 60,
    min: 0,
    max: 86_400,
    outside: 'refused',
    doc: 'Seconds between two clusters that get the version of a new operator.',
  }),
  upgradeWindow: text({
    fallback: '',
    pattern: new RegExp(`^$|${WINDOW_PATTERN.source}`),
    expected: 'days and times in UTC, as in "Sat,Sun 02:00-06:00"',
    doc: 'When a cluster may begin to get the version of a new operator, in UTC, as in `Sat,Sun 02:00-06:00`; empty: at any time.',
  }),
  supervisedUpgrades: flag({
    fallback: false,
    doc: 'A cluster gets the version of a new operator only when a person says so; its condition `UpgradePending` says how.',
  }),
  runbookUrl: text({
    fallback: LOCAL_RUNBOOK_URL,
    // Prometheus would read braces as a template.
    pattern: /^https?:\/\/[^\s#{}]+$/,
    expected:
      'the address of a page without #, as in https://docs.example/docs/reference/alerts.html',
    doc: 'Address of the page "Alerts" in your copy of the documentation. The annotation `runbook_url` of each alert leads to its section there.',
  }),
  ...everyRole,
} as const;

export type OperatorConfig = ConfigOf<typeof operatorOptions>;

export const operatorSchema: Schema<typeof operatorOptions> = {
  role: 'operator',
  options: operatorOptions,
  elsewhere: { ignored: [], refused: {} },
  check: ({ selector }) => {
    if (findLabelSelector(selector) !== undefined) return [];
    return [`selector is "${selector}", expected labels as in "tier=gold,!test"`];
  },
};
