/**
 * Annotations that keep Argo CD from deleting an object that is in none of its manifests.
 *
 * Claims need these annotations. Kubernetes copies the selector of a StatefulSet to its claims, and a
 * selector cannot change. So if Argo CD tracks objects by the label `app.kubernetes.io/instance`, it
 * treats a claim as part of the application that has the component's name. Owner references protect all
 * other objects. A retained claim has no owner, and would be deleted with its messages.
 */
export const leftByArgoCd: Readonly<Record<string, string>> = {
  'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
  'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
};
