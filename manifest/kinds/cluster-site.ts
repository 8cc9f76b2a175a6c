/**
 * The requirements for `site` in a RocketMQCluster, and the fields that it gives to broker sets. Pure.
 */
import type { SetSiteSpec, SiteSpec } from '../fields/site.ts';
import type { Template } from '../schema/block.ts';
import type { Rule, TransitionRule } from '../schema/rule.ts';
import type { BrokerSetSpec } from './broker-set.ts';
import { celIsDledger } from './broker-set-rules.ts';

interface ClusterSpec {
  readonly site?: SiteSpec;
  readonly tls?: Template<BrokerSetSpec['tls']>;
  readonly auth?: Template<BrokerSetSpec['auth']>;
}

/** Returns no fields until the cluster has `tls` and `auth`: brokers would refuse the site options. */
export function siteFields(spec: ClusterSpec): { readonly site?: SetSiteSpec } {
  if (spec.site === undefined || !hasTls(spec) || !hasAuth(spec)) return {};
  const { primary, generation: _generation, secretName: _secretName, ...link } = spec.site;
  return { site: { ...link, startAsStandby: primary !== link.name } };
}

const NEEDS = [
  {
    cel: 'self.site.name != self.site.other.name && self.site.primary in [self.site.name, self.site.other.name]',
    message: '`name` and `other.name` must differ, and `primary` must be one of them',
  },
  {
    cel: 'has(self.site.other.host) || has(self.site.other.__namespace__) && !has(self.site.other.ports)',
    message:
      'expected `other.host`, or for a site in this Kubernetes `other.namespace` without `ports`',
  },
  {
    cel: `self.brokerSets.all(set, !${celIsDledger('set')} && (has(self.controller) || has(set.replicas) && set.replicas > 1))`,
    message: 'every group needs controllers: add `controller: {}`, and use no `election: DLedger`',
  },
  {
    cel: "has(self.tls) && has(self.tls.mode) && self.tls.mode == 'Enforcing'",
    message: 'all messages and passwords go to the other site: set `tls.mode: Enforcing`',
  },
  {
    cel: 'has(self.auth) && has(self.auth.enabled) && self.auth.enabled && !(has(self.auth.logOnly) && self.auth.logOnly)',
    message: 'only the other site may copy the log: set `auth.enabled` without `logOnly`',
  },
  {
    cel: 'has(self.auth) && has(self.auth.adminSecretName)',
    message:
      'the sites share their administrator: set `auth.adminSecretName` to a Secret that is the same at both',
  },
];

export const siteRules = NEEDS.map(
  ({ cel, message }): Rule => ({
    path: 'spec.site',
    cel: `!has(self.site) || ${cel}`,
    message,
  }),
);

export const siteTransitions: readonly TransitionRule[] = [
  {
    path: 'spec.site.primary',
    at: 'root',
    // While an edit without `site` is held, only the status shows that the cluster is a site.
    cel: '!has(self.spec.site) || has(oldSelf.spec.site) || oldSelf.?status.?site.hasValue() || self.spec.site.primary == self.spec.site.name',
    message:
      'a cluster that exists would lose its messages as a standby: name this site, or create a new cluster with `site`',
  },
  {
    path: 'spec.site.name',
    cel: '!has(self.site) || !has(oldSelf.site) || self.site.name == oldSelf.site.name',
    message: 'it cannot change: this may be the manifest of the other site',
  },
];

function hasTls({ tls }: ClusterSpec): boolean {
  return tls?.mode === 'Enforcing';
}

function hasAuth({ auth }: ClusterSpec): boolean {
  return auth?.enabled === true && auth.logOnly !== true;
}
