import { useState } from 'react';
import { Notice, TextField } from '../components';
import { useMessages } from '../i18n';
import { useCluster } from '../kubernetes-react';
import { parseQuantity } from '../quantity';
import { serversPath } from '../servers-api';
import { ActionDialog } from '../tools/actions/action-dialog';
import { expandClaim } from './expand-claim';
import { OperationDialog } from './operation-dialog';
import { volumeMessages } from './volume-messages';

type ServerAction = 'snapshot' | 'restore' | 'rollback' | 'promote' | 'undelete' | 'delete-snapshot' | 'accept-loss';

export interface VolumeRequest {
  action: ServerAction | 'expand';
  /** `namespace/name` */
  claim: string;
  snapshot?: string;
  volume?: string;
  /** Fills the text field of the action. The plan is then shown at once. */
  fieldValue?: string;
}

/** `field` is a text in the request. An action with a plan can lose data. */
const forms: Record<ServerAction, { field?: 'as' | 'to'; hasPlan?: true; warning?: 'deletion' | 'loss' }> = {
  snapshot: { field: 'as' },
  restore: { field: 'as' },
  rollback: { hasPlan: true },
  promote: { field: 'to', hasPlan: true },
  undelete: { field: 'as', hasPlan: true },
  'delete-snapshot': { hasPlan: true, warning: 'deletion' },
  'accept-loss': { hasPlan: true, warning: 'loss' },
};

export function VolumeDialog(props: VolumeRequest & { onClose: () => void }) {
  const { action, claim, snapshot, volume, fieldValue, onClose } = props;
  const t = useMessages(volumeMessages);
  const { client } = useCluster();
  const [text, setText] = useState(fieldValue ?? '');
  const [namespace, name = ''] = claim.split('/');
  const frame = { title: [t[action], claim, snapshot].filter(Boolean).join(' · '), submit: t[action], onClose };
  if (action === 'expand') {
    const expand = async (): Promise<void> => {
      const size = text.trim();
      // The API's error for a malformed quantity quotes the whole claim.
      if (parseQuantity(size) === undefined) throw new Error(t.badSize(size));
      const expansion = await expandClaim(client, claim, size);
      if (expansion.state === 'failed') throw new Error(t.notExpanded(size, expansion.message));
      if (expansion.state === 'pending') throw new Error(t.stillExpanding(size));
    };
    return (
      <ActionDialog {...frame} run={expand}>
        <TextField label={t.size} hint={t.sizeHint} required value={text} onChange={setText} />
      </ActionDialog>
    );
  }
  const { field, hasPlan, warning } = forms[action];
  const notice = warning && <Notice kind="warning" title={t[warning]} />;
  const isCopy = action === 'restore';
  return (
    <OperationDialog
      {...frame}
      path={serversPath(namespace, 'volumes', name, action)}
      body={{ snapshot, volume, ...(field && text && { [field]: text }) }}
      hasPlan={hasPlan}
      plansAtOnce={field === undefined || fieldValue !== undefined}
      confirmName={hasPlan ? name : undefined}
    >
      {field ? (
        <TextField label={isCopy ? t.copyName : t[field]} required={isCopy} value={text} onChange={setText} />
      ) : (
        notice
      )}
    </OperationDialog>
  );
}
