/** What a cluster of this size survives. */
export function quorumNote(servers: number): string {
  const spare = Math.ceil(servers / 2) - 1;
  const size = `The cluster has ${servers} server${servers === 1 ? '' : 's'}`;
  return spare === 0 ? `${size}, and needs 3 to survive the failure of one.` : `${size}, of which ${spare} may fail.`;
}
