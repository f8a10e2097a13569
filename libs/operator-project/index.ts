export { generateTypes } from './src/crd-types';
export { createProject } from './src/create-project';
export { loadManifests } from './src/project-manifests';
export { readCrds } from './src/read-crds';
