import fs from 'node:fs/promises';
import path from 'node:path';
import { Module } from '@nestjs/common';
import { type NodeConfig } from '../config';
import { CONFIG, HOST } from '../tokens';
import { BusHeartbeats } from './bus-heartbeats';
import { NodeLease } from './lease';
import { LocalNode } from './local-node';
import { type HostInfo, measureHost } from './node-info';
import { NodePods } from './node-pods';
import { NodePressure } from './node-pressure';
import { NodeReporter } from './node-reporter';
import { ObjectReader } from './object-reader';
import { PodAddressPool } from './pod-addresses';
import { PodNetwork } from './pod-network';

/** The `HostInfo` of simulated nodes, which is the same for all nodes of a process. */
const MACHINE = Symbol('machine');

/** Creates the directory of the node's pods, and measures its file system. */
async function prepareHost(config: NodeConfig, machine: HostInfo): Promise<HostInfo> {
  if (!config.usesHostFilesystem) return machine;
  await fs.mkdir(path.join(config.directory, 'pods'), { recursive: true, mode: 0o750 });
  const { blocks, bsize } = await fs.statfs(config.dataDir);
  return { ...machine, storageBytes: blocks * bsize };
}

const exported = [
  BusHeartbeats,
  LocalNode,
  NodePods,
  NodePressure,
  NodeReporter,
  ObjectReader,
  PodAddressPool,
  PodNetwork,
];

/** The node itself: its resources, addresses and pods, its Node object and its Lease. */
@Module({
  providers: [
    ...exported,
    NodeLease,
    { provide: MACHINE, useFactory: measureHost },
    { provide: HOST, useFactory: prepareHost, inject: [CONFIG, MACHINE] },
  ],
  exports: exported,
})
export class NodeModule {}
