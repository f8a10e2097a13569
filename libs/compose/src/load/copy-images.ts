import { type Project } from '../project';
import { type Service } from './keys';

/** Gives the images that the project builds a tag of the copy, so that a build never replaces an image of the original. */
export function withImagesOfCopy(project: Project, copy: string): Project {
  const nameOf = (name: string, { image }: Service): string => image || `${project.name}-${name}`.toLowerCase();
  const built = Object.entries(project.services).flatMap(([name, service]) =>
    service.build ? [nameOf(name, service), ...(service.build.tags ?? [])].map(withTag) : [],
  );
  const rename = (image: string): string => `${withTag(image)}-copy-${copy}`.replace(/:latest-(?=copy-[^:]*$)/, ':');
  const services = Object.entries(project.services).map(([name, service]): [string, Service] => {
    const image = nameOf(name, service);
    const isBuilt = (one?: string): one is string => one !== undefined && built.includes(withTag(one));
    const hooks = service.pre_start?.map((hook) =>
      isBuilt(hook.image) ? { ...hook, image: rename(hook.image) } : hook,
    );
    const withHooks = { ...service, ...(hooks && { pre_start: hooks }) };
    // A service without `build` may run the image that another one builds.
    if (!isBuilt(image)) return [name, withHooks];
    const build = service.build && { ...service.build, tags: service.build.tags?.map(rename) };
    return [name, { ...withHooks, image: rename(image), build }];
  });
  return { ...project, services: Object.fromEntries(services) };
}

function withTag(image: string): string {
  return /:[^/]+$/.test(image) ? image : `${image}:latest`;
}
