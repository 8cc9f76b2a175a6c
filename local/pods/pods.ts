/** The pods of rendered StatefulSets and Deployments. The pods of both kinds are numbered. Pure. */
import {
  type Deployment,
  POD_INDEX_LABEL,
  type PodTemplate,
  type Rendered,
  type StatefulSet,
  vocabulary,
} from '../../manifest/mod.ts';

export interface Pod {
  readonly name: string;
  readonly namespace: string;
  /** `nameserver`, `controller`, `broker`, `proxy` or `dashboard`. */
  readonly role: string;
  /** The name of the pod's Service, which is part of the pod's host name. */
  readonly serviceName: string;
  readonly template: PodTemplate;
  /** Maps the name of each persistent volume to the name of its claim. */
  readonly claims: Readonly<Record<string, string>>;
}

export function podsOf(objects: readonly Rendered[]): Pod[] {
  return workloadsOf(objects).flatMap(podsOfWorkload);
}

export function workloadsOf(objects: readonly Rendered[]): (StatefulSet | Deployment)[] {
  return objects.filter((object) => object.kind === 'StatefulSet' || object.kind === 'Deployment');
}

function podsOfWorkload({ kind, metadata, spec }: StatefulSet | Deployment): Pod[] {
  const { template } = spec;
  const { serviceName = metadata.name, volumeClaimTemplates = [] } =
    kind === 'StatefulSet' ? spec : {};
  return Array.from({ length: spec.replicas }, (_, ordinal) => {
    const name = `${metadata.name}-${ordinal}`;
    const labels = { ...template.metadata.labels, [POD_INDEX_LABEL]: String(ordinal) };
    return {
      name,
      namespace: metadata.namespace,
      role: template.metadata.labels[vocabulary.labels.component.name] ?? '',
      serviceName,
      template: { ...template, metadata: { ...template.metadata, labels } },
      claims: Object.fromEntries(
        volumeClaimTemplates.map((claim) => [
          claim.metadata.name,
          `${claim.metadata.name}-${name}`,
        ]),
      ),
    };
  });
}
