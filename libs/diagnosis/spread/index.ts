/** `nestor spread`: moves replicas off the machine that they share; see ../README.md. */
export { ReplicaMover } from './src/replica-mover';
