import { defineMessages, useLanguage } from '../i18n';
import { type ResourceType } from '../kubernetes';
import { nameOfType, pluralTitle } from './type-names';

/** Short names for the navigation. Kinds of workloads keep their API names, as in the Chinese documentation of Kubernetes. */
export const resourceTitles = defineMessages({
  en: {
    pods: 'Pods',
    'deployments.apps': 'Deployments',
    'statefulsets.apps': 'StatefulSets',
    'daemonsets.apps': 'DaemonSets',
    'jobs.batch': 'Jobs',
    'cronjobs.batch': 'CronJobs',
    'horizontalpodautoscalers.autoscaling': 'Autoscalers',
    services: 'Services',
    'ingresses.networking.k8s.io': 'Ingresses',
    'networkpolicies.networking.k8s.io': 'Network policies',
    configmaps: 'ConfigMaps',
    secrets: 'Secrets',
    persistentvolumeclaims: 'Volume claims',
    persistentvolumes: 'Persistent volumes',
    serviceaccounts: 'Service accounts',
    'roles.rbac.authorization.k8s.io': 'Roles',
    'rolebindings.rbac.authorization.k8s.io': 'Role bindings',
    nodes: 'Nodes',
    namespaces: 'Namespaces',
    events: 'Events',
  },
  zh: {
    pods: 'Pod',
    'deployments.apps': 'Deployment',
    'statefulsets.apps': 'StatefulSet',
    'daemonsets.apps': 'DaemonSet',
    'jobs.batch': 'Job',
    'cronjobs.batch': 'CronJob',
    'horizontalpodautoscalers.autoscaling': '自动扩缩器',
    services: 'Service',
    'ingresses.networking.k8s.io': 'Ingress',
    'networkpolicies.networking.k8s.io': '网络策略',
    configmaps: 'ConfigMap',
    secrets: 'Secret',
    persistentvolumeclaims: '持久卷申领',
    persistentvolumes: '持久卷',
    serviceaccounts: '服务账号',
    'roles.rbac.authorization.k8s.io': '角色',
    'rolebindings.rbac.authorization.k8s.io': '角色绑定',
    nodes: '节点',
    namespaces: '命名空间',
    events: '事件',
  },
});

/** The heading of a list of this type. Chinese has no plural. */
export function useTypeTitle(type: ResourceType): string {
  const chinese: Partial<Record<string, string>> = resourceTitles.zh;
  return useLanguage() === 'zh' ? (chinese[nameOfType(type)] ?? type.kind) : pluralTitle(type);
}
