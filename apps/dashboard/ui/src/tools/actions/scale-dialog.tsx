import { useState } from 'react';
import { Spinner, TextField } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { type KubernetesObject } from '../../kubernetes';
import { useCluster } from '../../kubernetes-react';
import { RequestError } from '../common/request-error';
import { useLoaded } from '../common/use-loaded';
import { ActionDialog } from './action-dialog';
import { AutoscalerWarning } from './autoscaler-warning';
import { type ActionDialogContext } from './context';

const messages = defineMessages({
  en: {
    title: (name: string) => `Scale ${name}`,
    replicas: 'Replicas',
    running: (count: number) => `${count} at the moment`,
    scale: 'Scale',
    loading: 'Loading',
    done: (name: string, replicas: number) => `${name} now has ${replicas} replicas to run.`,
  },
  zh: {
    title: (name) => `扩缩 ${name}`,
    replicas: '副本数',
    running: (count) => `当前 ${count} 个`,
    scale: '扩缩',
    loading: '正在加载',
    done: (name, replicas) => `${name} 的期望副本数现为 ${replicas}。`,
  },
});

interface Scale extends KubernetesObject {
  spec?: { replicas?: number };
  status?: { replicas?: number };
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
      <AutoscalerWarning type={type} objects={[object]} replicas={value} />
    </ActionDialog>
  );
}
