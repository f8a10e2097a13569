export const noFederation =
  'the cluster is no federation; start one with nestor up --federation, and select it with --data-dir or --kubeconfig';
