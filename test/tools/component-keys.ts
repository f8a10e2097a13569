import { join } from 'node:path';

type Settings = Record<string, string>;

/** The settings with which components find their keys in a directory of `nestor pki init`. Each component has a folder there. */
export class ComponentKeys {
  constructor(readonly directory: string) {}

  file(folder: string, name: string): string {
    return join(this.directory, folder, name);
  }

  /** The certificate with which a component authenticates. */
  client(folder: string, name = 'tls'): Settings {
    return {
      TLS_CA_FILE: this.file(folder, 'ca.crt'),
      TLS_CERT_FILE: this.file(folder, `${name}.crt`),
      TLS_KEY_FILE: this.file(folder, `${name}.key`),
    };
  }

  serving(folder: string): Settings {
    return {
      SERVING_CERT_FILE: this.file(folder, 'tls.crt'),
      SERVING_KEY_FILE: this.file(folder, 'tls.key'),
      CLIENT_CA_FILE: this.file(folder, 'ca.crt'),
    };
  }

  gateway(): Settings {
    return {
      ...this.client('gateway', 'client'),
      ...this.serving('gateway'),
      NATS_ACCOUNT_SEED_FILE: this.file('gateway', 'bus-account.seed'),
      SERVICE_ACCOUNT_KEY_FILE: this.file('gateway', 'service-account.key'),
      KUBELET_CLIENT_CERT_FILE: this.file('gateway', 'kubelet-client.crt'),
      KUBELET_CLIENT_KEY_FILE: this.file('gateway', 'kubelet-client.key'),
    };
  }

  /** The client certificate, and the other keys that the component declares. */
  controller({ name, keys = {} }: { readonly name: string; readonly keys?: Readonly<Settings> }): Settings {
    const files = Object.entries(keys).map(([setting, file]) => [setting, this.file(name, file)] as const);
    return { ...this.client(name), ...Object.fromEntries(files) };
  }
}
