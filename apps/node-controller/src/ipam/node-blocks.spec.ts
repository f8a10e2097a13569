import { SettingsError } from '#process';
import { type NodeControllerConfig } from '../config';
import { NodeBlocks } from './node-blocks';

it.each([
  [[8, 64], /^NODE_CIDR_MASK_SIZE .* cannot be \/8 in 10.244.0.0\/16, only \/16 to \/32$/],
  [[24, 80], /^NODE_CIDR_MASK_SIZE_IPV6 .* only \/56 to \/72$/],
])('names the setting and its bounds if the mask sizes %j do not fit', (nodeCidrMaskSizes, message) => {
  const config: NodeControllerConfig = {
    clusterCidrs: ['10.244.0.0/16', 'fd00::/56'],
    nodeCidrMaskSizes,
    clientAs: jest.fn(),
  };
  expect(() => new NodeBlocks(config)).toThrow(SettingsError);
  expect(() => new NodeBlocks(config)).toThrow(message);
});
