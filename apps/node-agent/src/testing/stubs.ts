import { type NodeConfig, withDefaults } from '../config';

/** The configuration of node `n1`. */
export function testConfig(changes: Partial<NodeConfig> = {}): NodeConfig {
  return { ...withDefaults({ nodeName: 'n1', dataDir: '/nowhere', nodeIp: '192.0.2.1' }), ...changes };
}

/** A provider that has only the members that a test needs. */
export function stub<Provider>(members: Partial<NoInfer<Provider>>): Provider {
  return members as Provider;
}
