import { type ComponentDependencies, type ElectedComponent, settingsWith } from '#process';
import { type Relay } from '#runtime';
import { type RunningComponent } from '#telemetry';
import { UserError } from '../user-error';

export interface IngressPorts {
  /** 0: any free port. */
  readonly httpPort: number;
  readonly httpsPort: number;
}

interface Surroundings {
  readonly component: ElectedComponent;
  /** Opens ports in the host's network. Set if this process runs without root, in a user namespace. */
  readonly relay: Relay | undefined;
  /** Whether pods are real. */
  readonly hasRealPods: boolean;
  readonly known: Readonly<Record<string, unknown>>;
  readonly dependencies: ComponentDependencies;
  /** Takes over components, which are stopped in reverse order. */
  readonly add: (component: RunningComponent) => void;
}

const any = '0.0.0.0';
const loopback = '127.0.0.1';

/** Starts the ingress in this process, and resolves with its ports. Throws a `UserError` if one cannot be opened. */
export async function startIngress(
  wanted: IngressPorts,
  { component, relay, hasRealPods, known, dependencies, add }: Surroundings,
): Promise<IngressPorts> {
  try {
    const open = async (port: number): Promise<number> => {
      if (relay === undefined) return port;
      // The same port in this namespace.
      const opened = await relay.open('tcp', { ip: any, port }, { ip: loopback, port: 0 });
      add({ name: `port ${opened.port}`, stop: () => Promise.resolve(opened.close()) });
      return opened.port;
    };
    const settings = settingsWith(component.settings, {
      ...known,
      REACHES_PODS: hasRealPods,
      HTTP_PORT: await open(wanted.httpPort),
      HTTPS_PORT: await open(wanted.httpsPort),
      ...(relay === undefined
        ? {}
        : { LISTEN_HOST: loopback, INGRESS_ADDRESSES: [loopback], INGRESS_GATEWAY_NETWORK: undefined }),
    });
    const running = await component.create(settings, dependencies);
    add(running);
    // The declaration of a component hides what is special about it.
    return (running as RunningComponent & { readonly ports: IngressPorts }).ports;
  } catch (error) {
    throw explain(error, wanted);
  }
}

function explain(error: unknown, { httpPort }: IngressPorts): unknown {
  const { code, port } = error as NodeJS.ErrnoException & { port?: number };
  if (port === undefined) return error;
  const option = port === httpPort ? '--ingress-http-port' : '--ingress-https-port';
  if (code === 'EADDRINUSE') {
    return new UserError(`port ${port} is in use by another program; choose one with ${option}`, { cause: error });
  }
  if (code === 'EACCES') {
    return new UserError(`no permission to listen on port ${port}; choose one above 1023 with ${option}`, {
      cause: error,
    });
  }
  return error;
}
