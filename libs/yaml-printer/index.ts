/** Writes YAML that kubectl reads back unchanged. Also runs in browsers. */
export { createYamlDocument, formatYaml, formatYamlDocument } from './src/format-yaml';
