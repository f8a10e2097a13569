import { type Container, type HTTPGetAction, type Lifecycle, type Probe } from '#api';
import { roundResources } from './resource-defaults';

/**
 * Sets the defaults of a container (upstream's `SetDefaults_Container` and related functions). Init and ephemeral
 * containers have the same fields.
 */
export function setContainerDefaults(container: Container): void {
  container.imagePullPolicy ||= pullPolicy(container.image ?? '');
  container.terminationMessagePath ||= '/dev/termination-log';
  container.terminationMessagePolicy ||= 'File';
  roundResources(container.resources);
  for (const port of container.ports ?? []) port.protocol ||= 'TCP';
  for (const variable of container.env ?? []) {
    const { fieldRef, resourceFieldRef } = variable.valueFrom ?? {};
    if (fieldRef !== undefined) fieldRef.apiVersion ||= 'v1';
    if (resourceFieldRef !== undefined) resourceFieldRef.divisor ??= '0';
    if (variable.valueFrom?.fileKeyRef !== undefined) variable.valueFrom.fileKeyRef.optional ??= false;
  }
  for (const probe of [container.livenessProbe, container.readinessProbe, container.startupProbe]) {
    if (probe !== undefined) setProbeDefaults(probe);
  }
  if (container.lifecycle !== undefined) setLifecycleDefaults(container.lifecycle);
}

/** The default pull policy. Images with the tag `latest` or without a tag may change, so they are always pulled. */
export function pullPolicy(image: string): 'Always' | 'IfNotPresent' {
  const { tag, digest } = imagePattern.exec(image)?.groups ?? { digest: 'unknown' };
  return tag === 'latest' || (tag === undefined && digest === undefined) ? 'Always' : 'IfNotPresent';
}

/** An image reference of the distribution specification: `[host/]path[:tag][@digest]`, in which the path is lowercase. */
const imagePattern =
  /^(?:(?:localhost|(?=[\w-]*[.:A-Z])[\w.:[\]-]+)\/)?[a-z\d]+(?:[._/-]+[a-z\d]+)*(?::(?<tag>\w[\w.-]{0,127}))?(?:@(?<digest>.+))?$/;

function setProbeDefaults(probe: Probe): void {
  probe.timeoutSeconds ||= 1;
  probe.periodSeconds ||= 10;
  probe.successThreshold ||= 1;
  probe.failureThreshold ||= 3;
  if (probe.httpGet !== undefined) setHttpGetDefaults(probe.httpGet);
  if (probe.grpc !== undefined) probe.grpc.service ??= '';
}

function setLifecycleDefaults(lifecycle: Lifecycle): void {
  for (const handler of [lifecycle.postStart, lifecycle.preStop]) {
    if (handler?.httpGet !== undefined) setHttpGetDefaults(handler.httpGet);
  }
}

function setHttpGetDefaults(action: HTTPGetAction): void {
  action.path ||= '/';
  action.scheme ||= 'HTTP';
}
