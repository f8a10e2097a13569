// Compares the throughput between pods over the overlay `wireguard` with a bare WireGuard tunnel, on simulated machines.
import { runInLab } from './servers-lab.mjs';

runInLab('test/server/private-network/figures');
