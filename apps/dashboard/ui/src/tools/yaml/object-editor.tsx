import { useRef, useState } from 'react';
import { formatYamlDocument } from '#yaml-printer';
import { Button, Dialog, formatAge, Notice, Spinner } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { ApiError, type ResourceType } from '../../kubernetes';
import { useCluster } from '../../kubernetes-react';
import { RequestError } from '../common/request-error';
import { useLoaded } from '../common/use-loaded';
import { TextDiff } from '../diff/text-diff';
import { CodeArea, type CodeAreaHandle } from './code-area';
import { type Conflict, Edit, type Fields, type Review } from './edit';
import { parseManifests, toYaml } from './manifests';
import { updateDocument } from './merge';
import { type Refusal, refusalsOf } from './refusal';
import { RefusalList } from './refusal-list';
import { findUnencodedValues } from './secret-values';
import { unencodedMessages, UnencodedNotice } from './unencoded-notice';
import { useSchemas } from './use-schemas';

const messages = defineMessages({
  en: {
    label: (name: string) => `YAML of ${name}`,
    review: 'Review changes',
    reset: 'Discard changes',
    loading: 'Loading',
    apply: 'Apply',
    cancel: 'Back to the text',
    reviewTitle: (name: string) => `Changes to ${name}`,
    difference: 'The object before and after',
    invalid: 'This is not a valid object. It needs to be one YAML document.',
    saved: 'Saved.',
    conflictTitle: 'Somebody else has changed this object',
    changedBy: (who: string, age: string) => `${who} changed it ${age} ago, after you had opened it:`,
    changed: 'It was changed after you had opened it:',
    theirs: 'The other change',
    overlap: 'You both changed these fields. Your values stay in the text; check them:',
    merge: 'Add the other change to my text',
  },
  zh: {
    label: (name) => `${name} 的 YAML`,
    review: '检查更改',
    reset: '放弃更改',
    loading: '正在加载',
    apply: '应用',
    cancel: '返回文本',
    reviewTitle: (name) => `对 ${name} 的更改`,
    difference: '更改前后的对象',
    invalid: '这不是有效的对象。它必须是一个 YAML 文档。',
    saved: '已保存。',
    conflictTitle: '其他人已更改此对象',
    changedBy: (who, age) => `在您打开之后，${who} 于 ${age} 前更改了它：`,
    changed: '在您打开之后，它已被更改：',
    theirs: '对方的更改',
    overlap: '你们都更改了以下字段。文本中保留您的值，请检查：',
    merge: '将对方的更改合并到我的文本',
  },
});

interface ObjectEditorProps {
  type: ResourceType;
  namespace?: string;
  name: string;
  onSaved?: (object: Fields) => void;
}

/** Edits an existing object: shows what the server would make of the text, then applies it. */
export function ObjectEditor({ type, namespace, name, onSaved }: ObjectEditorProps) {
  const t = useMessages(messages);
  const { client } = useCluster();
  const schemas = useSchemas(client);
  const area = useRef<CodeAreaHandle>(null);
  const loaded = useLoaded(
    (signal) => Edit.open(client, type, { namespace, name }, signal),
    [client, type, namespace, name],
  );
  const [isChanged, setChanged] = useState(false);
  const [isBusy, setBusy] = useState(false);
  const [refusals, setRefusals] = useState<readonly Refusal[]>([]);
  const [error, setError] = useState<Error>();
  const [hasUnencoded, setUnencoded] = useState(false);
  const { refusal: message } = useMessages(unencodedMessages);
  const [isSaved, setSaved] = useState(false);
  const [response, setResponse] = useState<Review | Conflict>();
  if (loaded.error) return <RequestError error={loaded.error} />;
  if (!loaded.value) return <Spinner label={t.loading} isPage />;
  const edit = loaded.value;

  /** Sends the text by `action`, and shows at its lines what the server refuses. */
  const send = async (isBinaryAccepted: boolean, action: (object: Fields) => Promise<void>): Promise<void> => {
    const manifests = parseManifests(area.current?.text() ?? '');
    const [manifest] = manifests;
    const show = (found: readonly Refusal[]): void => {
      setRefusals(found);
      area.current?.mark(found);
    };
    show([]);
    setError(undefined);
    setSaved(false);
    if (manifest?.errors.length) return show(manifest.errors);
    if (!manifest || manifests.length > 1 || !(manifest.value as Fields | undefined)?.metadata) {
      return setError(new Error(t.invalid));
    }
    const unencoded = isBinaryAccepted ? [] : findUnencodedValues(manifests, edit.original);
    setUnencoded(unencoded.length > 0);
    if (unencoded.length > 0) return show(unencoded.map((place) => ({ ...place, message })));
    setBusy(true);
    try {
      await action(manifest.value as Fields);
    } catch (reason) {
      setResponse(undefined);
      const isRefused = reason instanceof ApiError && [400, 409, 422].includes(reason.code);
      if (isRefused) show(refusalsOf(reason, manifest));
      else setError(reason as Error);
    } finally {
      setBusy(false);
    }
  };
  const review = (isBinaryAccepted = false) =>
    send(isBinaryAccepted, async (object) => setResponse(await edit.review(object)));
  const save = () =>
    send(true, async (object) => {
      const result = await edit.save(object);
      if (result.type === 'conflict') return setResponse(result);
      writeToText(result.after);
      setResponse(undefined);
      setChanged(false);
      setSaved(true);
      onSaved?.(result.after);
    });
  /** Comments stay where they are. */
  const writeToText = (value: unknown): void => {
    const manifest = parseManifests(area.current?.text() ?? '')[0];
    if (manifest === undefined) return;
    updateDocument(manifest.document, value);
    area.current?.setText(formatYamlDocument(manifest.document));
  };
  const merge = (conflict: Conflict): void => {
    edit.accept(conflict);
    writeToText(conflict.merged.value);
    setResponse(undefined);
  };
  const reset = (): void => {
    area.current?.setText(toYaml(edit.original));
    area.current?.mark([]);
    setRefusals([]);
    setError(undefined);
    setUnencoded(false);
    setChanged(false);
  };
  return (
    <div className="stack yaml-editor">
      <div className="action-buttons">
        <Button kind="primary" isBusy={isBusy && !response} disabled={!isChanged} onClick={() => void review()}>
          {t.review}
        </Button>
        <Button disabled={!isChanged} onClick={reset}>
          {t.reset}
        </Button>
        <span role="status" className="muted">
          {isSaved && t.saved}
        </span>
      </div>
      {error && <RequestError error={error} />}
      <RefusalList refusals={refusals} area={area} />
      {hasUnencoded && <UnencodedNotice onAccept={() => void review(true)} />}
      <CodeArea
        ref={area}
        label={t.label(name)}
        schemas={schemas}
        initialText={toYaml(edit.original)}
        onChange={() => {
          setChanged(true);
          setUnencoded(false);
          setSaved(false);
          setRefusals(area.current?.refusals() ?? []);
        }}
      />
      {response?.type === 'review' && (
        <Dialog
          size="large"
          title={t.reviewTitle(name)}
          onClose={() => setResponse(undefined)}
          actions={
            <>
              <Button onClick={() => setResponse(undefined)}>{t.cancel}</Button>
              <Button kind="primary" isBusy={isBusy} onClick={() => void save()}>
                {t.apply}
              </Button>
            </>
          }
        >
          <TextDiff label={t.difference} before={toYaml(response.before)} after={toYaml(response.after)} />
        </Dialog>
      )}
      {response?.type === 'conflict' && (
        <ConflictDialog
          conflict={response}
          before={edit.original}
          onMerge={() => merge(response)}
          onClose={() => setResponse(undefined)}
        />
      )}
    </div>
  );
}

interface ConflictDialogProps {
  conflict: Conflict;
  before: Fields;
  onMerge: () => void;
  onClose: () => void;
}

function ConflictDialog({ conflict, before, onMerge, onClose }: ConflictDialogProps) {
  const t = useMessages(messages);
  const { manager, time, theirs, merged } = conflict;
  const fieldOf = (path: readonly (string | number)[]) =>
    path.reduce<string>(
      (text, step) => (typeof step === 'number' ? `${text}[${step}]` : `${text}${text && '.'}${step}`),
      '',
    );
  return (
    <Dialog
      size="large"
      title={t.conflictTitle}
      onClose={onClose}
      actions={
        <>
          <Button onClick={onClose}>{t.cancel}</Button>
          <Button kind="primary" onClick={onMerge}>
            {t.merge}
          </Button>
        </>
      }
    >
      <div className="stack">
        <p>{manager && time ? t.changedBy(manager, formatAge(Date.now() - Date.parse(time))) : t.changed}</p>
        <TextDiff label={t.theirs} before={toYaml(before)} after={toYaml(theirs)} />
        {merged.conflicts.length > 0 && (
          <Notice kind="warning" title={t.overlap}>
            <ul className="plain-list">
              {merged.conflicts.map((path) => (
                <li key={fieldOf(path)}>
                  <code>{fieldOf(path)}</code>
                </li>
              ))}
            </ul>
          </Notice>
        )}
      </div>
    </Dialog>
  );
}
