// Compares a store with three members with three members of etcd, on one machine. Load and CPU time are measured on the leaders.
import { compare } from './measure.mjs';

await compare(3);
