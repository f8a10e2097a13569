import { type FormEvent, useRef, useState } from 'react';
import { Button, Field } from '../components';
import { useMessages } from '../i18n';
import { ApiError, type KubernetesObject } from '../kubernetes';
import { useCluster } from '../kubernetes-react';
import { RequestError } from '../tools/common/request-error';
import { createObjects } from './create-objects';
import { formMessages } from './form-messages';
import {
  checkValues,
  type FieldId,
  type FieldMistake,
  fieldOfPath,
  fields,
  type FormId,
  forms,
  toObjects,
  type Values,
} from './forms';

interface CreateFormProps {
  form: FormId;
  /** The choice in the top menu. The form's own field follows it. */
  namespace: string;
  /** Called with the first of the new objects. */
  onCreated: (object: KubernetesObject) => void;
  onEdit: (yaml: string) => void;
}

export function CreateForm({ form, namespace, onCreated, onEdit }: CreateFormProps) {
  const t = useMessages(formMessages);
  const { client, discovery } = useCluster();
  const ids = forms[form].fields;
  const [values, setValues] = useState<Values>(() => ({
    ...Object.fromEntries(ids.map((id) => [id, fields[id].initial ?? ''])),
    namespace,
  }));
  const [followed, setFollowed] = useState(namespace);
  if (followed !== namespace) {
    setFollowed(namespace);
    setValues({ ...values, namespace });
  }
  const [errors, setErrors] = useState<Partial<Record<FieldId, string>>>({});
  const [error, setError] = useState<Error>();
  const [isBusy, setBusy] = useState(false);
  const element = useRef<HTMLFormElement>(null);

  /** Shows the mistakes, and returns whether there are none. */
  const check = (mistakes: [FieldId, FieldMistake][]): boolean => {
    const describe = (one: FieldMistake) => (typeof one === 'string' ? t[one] : t.atLine(one.line, t[one.mistake]));
    setErrors(Object.fromEntries(mistakes.map(([id, mistake]) => [id, describe(mistake)])));
    setError(undefined);
    const [first] = mistakes;
    if (first) element.current?.querySelector<HTMLElement>(`[name=${first[0]}]`)?.focus();
    return first === undefined;
  };
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (!check([...checkValues(form, values)])) return;
    setBusy(true);
    createObjects(client, discovery, toObjects(form, values))
      .then(([first]) => first && onCreated(first))
      .catch((reason: Error) => {
        setError(reason);
        const causes = reason instanceof ApiError ? reason.causes : [];
        const known = causes.flatMap(({ field, message }) => {
          const id = fieldOfPath(form, field);
          return id ? [[id, message ?? ''] as const] : [];
        });
        setErrors(Object.fromEntries(known));
      })
      .finally(() => setBusy(false));
  };
  const edit = async () => {
    // Empty fields can be filled in there.
    if (!check([...checkValues(form, values)].filter(([, mistake]) => mistake !== 'missing'))) return;
    const { toYaml } = await import('../tools/yaml/manifests');
    // Objects without a namespace keep following the top menu.
    const own = values.namespace === namespace ? '' : values.namespace;
    onEdit(
      toObjects(form, { ...values, namespace: own })
        .map(toYaml)
        .join('---\n'),
    );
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
    <form ref={element} className="create-form card" onSubmit={submit} noValidate>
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
  const t = useMessages(formMessages);
  const { kind, isRequired } = fields[field];
  const attributes = { ...rest, name: field, className: 'input', value, 'aria-required': isRequired };
  if (kind === 'entries' || kind === 'script') {
    return (
      <textarea
        {...attributes}
        className="input mono"
        rows={kind === 'script' ? 2 : 5}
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
      // With the type `number`, a browser reports a mistyped number as an empty field.
      inputMode={kind === 'number' ? 'numeric' : undefined}
      spellCheck={false}
      autoComplete="off"
      onChange={(event) => onChange(event.target.value)}
    />
  );
}
