import {
  type MutatingWebhook,
  type MutatingWebhookConfiguration,
  type ValidatingWebhook,
  type ValidatingWebhookConfiguration,
  resources,
} from '#api';
import { ageColumn, type Column, nameColumn, tableOf } from '../common/table';
import { type ResourceStrategy } from '../strategy';
import { setRuleDefaults, setSelectionDefaults } from './rules';
import { webhookValidation } from './webhook-validation';

const HTTPS_PORT = 443;
const TIMEOUT_SECONDS = 10;

const webhooksColumn: Column<{ webhooks?: unknown[] }> = {
  name: 'Webhooks',
  type: 'integer',
  about: 'Webhooks indicates the number of webhooks registered in this configuration',
  cell: ({ webhooks = [] }) => webhooks.length,
};

function setWebhookDefaults(webhook: MutatingWebhook | ValidatingWebhook): void {
  webhook.failurePolicy ??= 'Fail';
  setSelectionDefaults(webhook);
  webhook.timeoutSeconds ??= TIMEOUT_SECONDS;
  const { service } = webhook.clientConfig;
  if (service !== undefined) service.port ??= HTTPS_PORT;
  setRuleDefaults(webhook.rules);
}

export const mutatingWebhookConfigurations: ResourceStrategy<MutatingWebhookConfiguration> = {
  resource: resources.mutatingWebhookConfigurations,
  ...webhookValidation,
  setDefaults({ webhooks = [] }) {
    for (const webhook of webhooks) {
      setWebhookDefaults(webhook);
      webhook.reinvocationPolicy ??= 'Never';
    }
  },
  generation: 'spec',
  allowUnconditionalUpdate: false,
  table: tableOf(resources.mutatingWebhookConfigurations, [nameColumn, webhooksColumn, ageColumn]),
};

export const validatingWebhookConfigurations: ResourceStrategy<ValidatingWebhookConfiguration> = {
  resource: resources.validatingWebhookConfigurations,
  ...webhookValidation,
  setDefaults: ({ webhooks = [] }) => webhooks.forEach(setWebhookDefaults),
  generation: 'spec',
  allowUnconditionalUpdate: false,
  table: tableOf(resources.validatingWebhookConfigurations, [nameColumn, webhooksColumn, ageColumn]),
};
