import { type FormEvent, useState } from 'react';
import { Button, Field, TextField } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { ApiError, type KubernetesObject } from '../kubernetes';
import { useCluster } from '../kubernetes-react';
import { RequestError } from '../tools/common/request-error';
import { createObjects } from './create-objects';
import { type FieldId, type FormId, type Values, fieldOfPath, fields, forms } from './forms';

const messages = defineMessages({
  en: {
    name: 'Name',
    image: 'Image',
    replicas: 'Replicas',
    port: 'Port',
    access: 'Reachable',
    environment: 'Environment variables',
    entries: 'Data',
    secretEntries: 'Data',
    command: 'Command',
    retries: 'Retries',
    namespace: 'Namespace',
    nameHint: 'Lower-case letters, digits and hyphens',
    imageHint: 'For example nginx:1.27',
    portHint: 'On which the container listens. It gets a Service with the same port.',
    linesHint: 'One KEY=value on each line',
    commandHint: 'Run by a shell in the container. Without it, the image’s own command runs.',
    inside: 'Inside the cluster',
    outside: 'From outside, on a port of each node',
    balanced: 'From outside, with a load balancer',
    missing: 'This field is required',
    create: 'Create',
    edit: 'Continue as YAML',
  },
  zh: {
    name: '名称',
    image: '镜像',
    replicas: '副本数',
    port: '端口',
    access: '访问方式',
    environment: '环境变量',
    entries: '数据',
    secretEntries: '数据',
    command: '命令',
    retries: '重试次数',
    namespace: '命名空间',
    nameHint: '小写字母、数字和连字符',
    imageHint: '例如 nginx:1.27',
    portHint: '容器监听的端口。将创建使用相同端口的 Service。',
    linesHint: '每行一个 KEY=value',
    commandHint: '由容器中的 shell 执行。留空则运行镜像自带的命令。',
    inside: '集群内部',
    outside: '从外部，通过每个节点的端口',
    balanced: '从外部，通过负载均衡器',
    missing: '此字段为必填项',
    create: '创建',
    edit: '继续编辑 YAML',
  },
});

interface CreateFormProps {
  form: FormId;
  namespace: string;
  /** Called with the first of the new objects. */
  onCreated: (object: KubernetesObject) => void;
  onEdit: (yaml: string) => void;
}

export function CreateForm({ form, namespace: initialNamespace, onCreated, onEdit }: CreateFormProps) {
  const t = useMessages(messages);
  const { client, discovery } = useCluster();
  const { fields: ids, isNamespaced, toObjects } = forms[form];
  const [values, setValues] = useState<Values>(() =>
    Object.fromEntries(ids.map((id) => [id, fields[id].initial ?? ''])),
  );
  const [namespace, setNamespace] = useState(initialNamespace);
  const [errors, setErrors] = useState<Partial<Record<FieldId, string>>>({});
  const [error, setError] = useState<Error>();
  const [isBusy, setBusy] = useState(false);

  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const missing = ids.filter((id) => fields[id].isRequired && !values[id]?.trim());
    setErrors(Object.fromEntries(missing.map((id) => [id, t.missing])));
    setError(undefined);
    if (missing[0]) {
      event.currentTarget.querySelector<HTMLElement>(`[name=${missing[0]}]`)?.focus();
      return;
    }
    setBusy(true);
    createObjects(client, discovery, toObjects(values, namespace))
      .then(([first]) => first && onCreated(first))
      .catch((reason: Error) => {
        setError(reason);
        const causes = reason instanceof ApiError ? reason.causes : [];
        const known = causes.flatMap(({ field, message }) => {
          const id = fieldOfPath(field);
          return id && ids.includes(id) ? [[id, message ?? ''] as const] : [];
        });
        setErrors(Object.fromEntries(known));
      })
      .finally(() => setBusy(false));
  };
  const edit = async () => {
    const { toYaml } = await import('../tools/yaml/manifests');
    onEdit(toObjects(values, namespace).map(toYaml).join('---\n'));
  };

  const hints: Partial<Record<FieldId, string>> = {
    name: t.nameHint,
    image: t.imageHint,
    port: t.portHint,
    environment: t.linesHint,
    entries: t.linesHint,
    secretEntries: t.linesHint,
    command: t.commandHint,
  };
  return (
    <form className="create-form card" onSubmit={submit} noValidate>
      {error && <RequestError error={error} />}
      {ids.map((id) => (
        <Field key={id} label={t[id]} hint={hints[id]} error={errors[id]}>
          {(attributes) => (
            <Control
              {...attributes}
              field={id}
              value={values[id] ?? ''}
              onChange={(value) => setValues((known) => ({ ...known, [id]: value }))}
            />
          )}
        </Field>
      ))}
      {isNamespaced && <TextField label={t.namespace} value={namespace} onChange={setNamespace} />}
      <div className="form-actions">
        <Button kind="primary" type="submit" isBusy={isBusy}>
          {t.create}
        </Button>
        <Button onClick={() => void edit()}>{t.edit}</Button>
      </div>
    </form>
  );
}

interface ControlProps {
  id: string;
  field: FieldId;
  value: string;
  onChange: (value: string) => void;
}

function Control({ field, value, onChange, ...rest }: ControlProps) {
  const t = useMessages(messages);
  const { kind, isRequired } = fields[field];
  const attributes = { ...rest, name: field, className: 'input', value, 'aria-required': isRequired };
  if (kind === 'lines') {
    return (
      <textarea
        {...attributes}
        className="input mono"
        rows={5}
        spellCheck={false}
        onChange={(event) => onChange(event.target.value)}
      />
    );
  }
  if (kind === 'access') {
    return (
      <select {...attributes} onChange={(event) => onChange(event.target.value)}>
        <option value="ClusterIP">{t.inside}</option>
        <option value="NodePort">{t.outside}</option>
        <option value="LoadBalancer">{t.balanced}</option>
      </select>
    );
  }
  return (
    <input
      {...attributes}
      type={kind}
      min={kind === 'number' ? 0 : undefined}
      spellCheck={false}
      autoComplete="off"
      onChange={(event) => onChange(event.target.value)}
    />
  );
}
