import { struct } from '#machinery';
import { type LimitedResource } from '#quota';
import {
  type ConfigurationKind,
  decodeConfiguration,
  invalidFile,
  list,
  string,
} from '../../../core/configuration/configuration-file';

const scope = struct('ScopedResourceSelectorRequirement', {
  scopeName: string,
  operator: string,
  values: list(string),
});
const file: ConfigurationKind = {
  title: 'the configuration of ResourceQuota',
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'ResourceQuotaConfiguration',
  fields: {
    limitedResources: list(
      struct('LimitedResource', {
        apiGroup: string,
        resource: string,
        matchContains: list(string),
        matchScopes: list(scope),
      }),
    ),
  },
};

/** Reads a `ResourceQuotaConfiguration` in YAML or JSON. @throws SettingsError that lists all problems */
export function readQuotaConfig(text: string): readonly LimitedResource[] {
  const { content, strictErrors } = decodeConfiguration<{ limitedResources: readonly LimitedResource[] }>(text, file);
  const { limitedResources = [] } = content;
  const problems = limitedResources.flatMap(({ resource = '' }, index) =>
    resource === '' ? [`limitedResources[${index}].resource: Required value`] : [],
  );
  if (strictErrors.length + problems.length > 0) throw invalidFile(file.title, [...strictErrors, ...problems]);
  return limitedResources;
}
