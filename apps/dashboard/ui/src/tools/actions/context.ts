import { type ResourceType } from '../../kubernetes';
import { type ActionObject } from '../common/workload';
import { type ActionRequests } from './requests';

export interface ActionDialogContext {
  type: ResourceType;
  object: ActionObject;
  requests: ActionRequests;
  /** Says what happened, after the dialog has closed. */
  onDone: (message: string) => void;
  onDeleted: () => void;
  onClose: () => void;
}
