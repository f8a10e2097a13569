import { type ConnectOperatorOptions } from './connect-options';
import { type StoreOperator } from './store-operator';

/**
 * Connects to one member by etcd v3's gRPC API. Resolves without waiting for the connection. Rejects if the options are
 * invalid.
 */
export async function connectOperator(options: ConnectOperatorOptions): Promise<StoreOperator> {
  const { RemoteOperator } = await import('#store/remote');
  return new RemoteOperator(options);
}
