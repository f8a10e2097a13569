import { useState } from 'react';
import { Notice, Spinner, TextField } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { type KubernetesObject, pathOf } from '../../kubernetes';
import { useCluster } from '../../kubernetes-react';
import { RequestError } from '../common/request-error';
import { useLoaded } from '../common/use-loaded';
import { ActionDialog } from './action-dialog';
import { type ActionDialogContext } from './context';

const messages = defineMessages({
  en: {
    title: (name: string) => `Scale ${name}`,
    replicas: 'Replicas',
    running: (count: number) => `${count} at the moment`,
    scale: 'Scale',
    loading: 'Loading',
    autoscaled: (name: string) => `The HorizontalPodAutoscaler ${name} will change this number again.`,
    done: (name: string, replicas: number) => `${name} now has ${replicas} replicas to run.`,
  },
  zh: {
    title: (name) => `扩缩 ${name}`,
    replicas: '副本数',
    running: (count) => `当前 ${count} 个`,
    scale: '扩缩',
    loading: '正在加载',
    autoscaled: (name) => `HorizontalPodAutoscaler ${name} 会再次更改此数值。`,
    done: (name, replicas) => `${name} 的期望副本数现为 ${replicas}。`,
  },
});

interface Scale extends KubernetesObject {
  spec?: { replicas?: number };
  status?: { replicas?: number };
}

interface Autoscaler extends KubernetesObject {
  spec?: { scaleTargetRef?: { kind?: string; name?: string } };
}

export function ScaleDialog({ type, object, requests, onDone, onClose }: ActionDialogContext) {
  const t = useMessages(messages);
  const { client } = useCluster();
  const { namespace, name = '' } = object.metadata;
  const [replicas, setReplicas] = useState<string>();
  const scale = useLoaded(
    (signal) => client.get<Scale>(type, { namespace, name, subresource: 'scale' }, { signal }),
    [client, type, namespace, name],
  );
  const autoscaler = useLoaded(
    async (signal) => {
      const autoscalers = {
        group: 'autoscaling',
        version: 'v2',
        plural: 'horizontalpodautoscalers',
        isNamespaced: true,
      };
      const path = pathOf(autoscalers, { namespace });
      const { items } = await client.request<{ items: Autoscaler[] }>('GET', path, { signal });
      return items.find(({ spec }) => spec?.scaleTargetRef?.kind === type.kind && spec.scaleTargetRef.name === name);
    },
    [client, type.kind, namespace, name],
  );
  const value = replicas ?? String(scale.value?.spec?.replicas ?? '');
  const isValid = /^\d{1,9}$/.test(value);
  return (
    <ActionDialog
      title={t.title(name)}
      submit={t.scale}
      isDisabled={!isValid}
      onClose={onClose}
      run={async () => {
        await requests.scale(Number(value));
        onDone(t.done(name, Number(value)));
      }}
    >
      {scale.error && <RequestError error={scale.error} />}
      {!scale.error && !scale.value && <Spinner label={t.loading} />}
      {scale.value && (
        <TextField
          label={t.replicas}
          hint={t.running(scale.value.status?.replicas ?? 0)}
          type="number"
          min={0}
          step={1}
          autoFocus
          required
          value={value}
          onChange={setReplicas}
        />
      )}
      {autoscaler.value && <Notice kind="warning">{t.autoscaled(autoscaler.value.metadata.name ?? '')}</Notice>}
    </ActionDialog>
  );
}
