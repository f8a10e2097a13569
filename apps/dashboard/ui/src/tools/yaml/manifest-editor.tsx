import { useRef, useState } from 'react';
import { useRediscovery } from '../../cluster';
import { Button, Dialog, Notice } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { useCluster } from '../../kubernetes-react';
import { RequestError } from '../common/request-error';
import { TextDiff } from '../diff/text-diff';
import { type ApplyResult, applyManifests, type Change } from './apply';
import { CodeArea, type CodeAreaHandle } from './code-area';
import { type Fields } from './edit';
import { parseManifests, toYaml } from './manifests';
import { type Refusal } from './refusal';
import { RefusalList } from './refusal-list';
import { findUnencodedValues } from './secret-values';
import { unencodedMessages, UnencodedNotice } from './unencoded-notice';
import { useSchemas } from './use-schemas';

const messages = defineMessages({
  en: {
    label: 'YAML of the objects to create',
    check: 'Check',
    apply: 'Create',
    cancel: 'Back to the text',
    title: 'What this text does',
    creates: (object: string) => `Creates ${object}`,
    changes: (object: string) => `Changes ${object}`,
    difference: (object: string) => `Changes to ${object}`,
    empty: 'The text has no object.',
    unknownKind: 'The server does not know this apiVersion and kind',
    noObject: 'An object needs apiVersion, kind and metadata',
    unchecked: 'It depends on an object above, so the server checks it only when that exists.',
    conflicts: 'Other tools manage some of these fields',
    conflictsDetail: 'If you take them over, your values apply. The other tool may set its own again.',
    takeOver: 'Take over the fields',
    partly: (count: number) =>
      count === 1
        ? 'The object before the refusal was applied.'
        : `The ${count} objects before the refusal were applied.`,
  },
  zh: {
    label: '要创建的对象的 YAML',
    check: '检查',
    apply: '创建',
    cancel: '返回文本',
    title: '此文本的作用',
    creates: (object) => `创建 ${object}`,
    changes: (object) => `更改 ${object}`,
    difference: (object) => `对 ${object} 的更改`,
    empty: '文本中没有对象。',
    unknownKind: '服务器不认识此 apiVersion 和 kind',
    noObject: '对象必须包含 apiVersion、kind 和 metadata',
    unchecked: '它依赖于上面的对象，因此服务器要在该对象存在后才能检查它。',
    conflicts: '其中一些字段由其他工具管理',
    conflictsDetail: '接管后将使用您的值。其他工具可能会再次写入自己的值。',
    takeOver: '接管这些字段',
    partly: (count) => `被拒绝的对象之前的 ${count} 个对象已应用。`,
  },
});

interface ManifestEditorProps {
  /** For objects that name none. */
  namespace?: string;
  initialText?: string;
  /** Called with the last object, when all were created or changed. */
  onSaved?: (object: Fields) => void;
}

/** Creates objects from a text of one or several documents. */
export function ManifestEditor({ namespace = 'default', initialText = '', onSaved }: ManifestEditorProps) {
  const t = useMessages(messages);
  const { client, discovery } = useCluster();
  const schemas = useSchemas(client);
  const area = useRef<CodeAreaHandle>(null);
  const [isBusy, setBusy] = useState(false);
  const [refusals, setRefusals] = useState<readonly Refusal[]>([]);
  const [error, setError] = useState<Error>();
  const [planned, setPlanned] = useState<{ changes: readonly Change[]; isForced: boolean }>();
  const [hasConflicts, setConflicts] = useState(false);
  const [hasUnencoded, setUnencoded] = useState(false);
  const { refusal: message } = useMessages(unencodedMessages);
  const [appliedCount, setAppliedCount] = useState(0);
  const rediscover = useRediscovery();

  const send = async (isDryRun: boolean, isForced: boolean): Promise<ApplyResult | undefined> => {
    const manifests = parseManifests(area.current?.text() ?? '');
    setError(manifests.length === 0 ? new Error(t.empty) : undefined);
    if (manifests.length === 0) return undefined;
    setBusy(true);
    try {
      const options = { namespace, isDryRun, isForced, unknownKind: t.unknownKind, noObject: t.noObject };
      const result = await applyManifests(client, discovery, manifests, options);
      setConflicts(result.hasConflicts);
      setAppliedCount(isDryRun || result.refusals.length === 0 ? 0 : result.changes.length);
      setRefusals(result.refusals);
      area.current?.mark(result.refusals);
      return result;
    } catch (reason) {
      setError(reason as Error);
      return undefined;
    } finally {
      setBusy(false);
    }
  };
  const check = async (isForced: boolean): Promise<void> => {
    setUnencoded(false);
    const result = await send(true, isForced);
    if (result?.refusals.length !== 0) return;
    if (result.changes.length === 0) setError(new Error(t.empty));
    else setPlanned({ changes: result.changes, isForced });
  };
  const checkText = (): void => {
    const unencoded = findUnencodedValues(parseManifests(area.current?.text() ?? ''));
    const found = unencoded.map((place) => ({ ...place, message }));
    setUnencoded(found.length > 0);
    if (found.length === 0) return void check(false);
    setRefusals(found);
    area.current?.mark(found);
  };
  const apply = async (): Promise<void> => {
    const result = await send(false, planned?.isForced ?? false);
    setPlanned(undefined);
    // The text may have had a CRD.
    await rediscover();
    const last = result?.changes.at(-1)?.after;
    if (last && result?.refusals.length === 0) onSaved?.(last);
  };
  return (
    <div className="stack yaml-editor">
      <div className="action-buttons">
        <Button kind="primary" isBusy={isBusy && !planned} onClick={checkText}>
          {t.check}
        </Button>
      </div>
      {error && <RequestError error={error} />}
      <RefusalList refusals={refusals} area={area} />
      {hasUnencoded && <UnencodedNotice onAccept={() => void check(false)} />}
      {appliedCount > 0 && <Notice kind="warning" title={t.partly(appliedCount)} />}
      {hasConflicts && (
        <Notice kind="warning" title={t.conflicts} action={{ label: t.takeOver, run: () => void check(true) }}>
          {t.conflictsDetail}
        </Notice>
      )}
      <CodeArea
        ref={area}
        label={t.label}
        schemas={schemas}
        initialText={initialText}
        onChange={() => {
          setUnencoded(false);
          setRefusals(area.current?.refusals() ?? []);
        }}
      />
      {planned && (
        <Dialog
          size="large"
          title={t.title}
          onClose={() => setPlanned(undefined)}
          actions={
            <>
              <Button onClick={() => setPlanned(undefined)}>{t.cancel}</Button>
              <Button kind="primary" isBusy={isBusy} onClick={() => void apply()}>
                {t.apply}
              </Button>
            </>
          }
        >
          <ul className="plain-list stack">
            {planned.changes.map((change, index) => (
              <PlannedChange key={index} change={change} />
            ))}
          </ul>
        </Dialog>
      )}
    </div>
  );
}

function PlannedChange({ change: { object, before, after } }: { change: Change }) {
  const t = useMessages(messages);
  const { namespace, name, generateName } = (after ?? object).metadata;
  const title = `${object.kind} ${namespace ? `${namespace}/` : ''}${name ?? `${generateName}…`}`;
  if (!before || !after) {
    return (
      <li>
        {t.creates(title)} {!after && <span className="muted small block">{t.unchecked}</span>}
      </li>
    );
  }
  return (
    <li>
      {t.changes(title)}
      <TextDiff label={t.difference(title)} before={toYaml(before)} after={toYaml(after)} />
    </li>
  );
}
