/**
 * Every kind of cause, with its English texts. `{name}` is a parameter. Within one severity, causes are shown in the order of this
 * table: definite mistakes come before symptoms. The file is long because that order must be in one place.
 */
export const englishCauses = {
  // Manifests and URLs
  'manifest-rejected': { summary: 'The manifest is rejected: {message}', nextStep: 'Correct the manifest.' },
  'object-missing': { summary: '{kind} "{name}" does not exist.', nextStep: 'Check the name and the namespace.' },
  'host-not-routed': {
    summary: 'No Ingress or HTTPRoute serves the host {host}.',
    nextStep: 'Add a rule for the host, or correct the host of a rule.',
  },
  'localhost-name-unknown': {
    summary: 'No Service, Ingress or HTTPRoute has the name {host}.',
    nextStep:
      'Start its Compose project, or correct the name. If the service runs without a name, set x-nestor.port to its HTTP port.',
  },
  'compose-service-stopped': {
    summary: 'The service {service} is stopped, while other services of the project {project} run.',
    nextStep: 'Start it. If the project no longer needs it, remove it.',
    steps: ['start-compose-service'],
  },
  'compose-project-stopped': {
    summary: 'The Compose project {project} is stopped.',
    nextStep: 'Start it when you need it.',
  },
  'localhost-name-stopped': {
    summary: 'The service with the name {host} is stopped.',
    nextStep: 'Start the service in its Compose project.',
  },
  'localhost-port-closed': {
    summary: 'The name {host} leads to port {target} of container "{container}", on which nothing listens.',
    nextStep:
      'Make the program listen on {target}, or set x-nestor.port to its HTTP port. Set it to 0 if the service has none.',
  },
  'port-not-published': {
    summary: 'No pod or Service publishes port {port}.',
    nextStep:
      'Start the service that has this port. Or publish it: with ports in a Compose file, a hostPort, or a Service of type NodePort or LoadBalancer.',
  },
  'published-port-closed': {
    summary: 'Port {port} leads to port {target} of container "{container}", on which nothing listens.',
    nextStep: 'Publish the port on which the program listens, or make the program listen on {target}.',
  },
  'path-not-routed': {
    summary: 'No rule for {host} matches the path {path}.',
    nextStep: 'Add the path. To include what is below a path, match it as a prefix.',
  },
  'tls-not-configured': {
    summary: 'The Ingress has no certificate for {host}.',
    nextStep: 'Add the host and a TLS Secret to spec.tls, or use http://.',
  },

  // Nodes
  'node-not-ready': {
    summary: 'The node is not ready. The state of its pods is unknown, and it gets no new ones.',
    nextStep: 'Check that the machine, its kubelet and its container runtime run, and reach the API server.',
    steps: ['restart-service', 'delete-node'],
  },
  'pod-range-used-up': {
    summary: "The node is not ready, because the cluster's address range for pods has no block left for it.",
    nextStep: 'Delete a node that you no longer need, or create a cluster with a larger range for pods.',
  },
  'node-pressure': {
    summary: 'The node reports {condition}. It evicts pods and refuses new ones.',
    nextStep: 'Free that resource on the node, or set requests and limits on its pods.',
  },
  'node-host-failing': {
    summary: 'The machine of the node lacks or refuses something that Nestor needs.',
    nextStep:
      'Mend what the condition names on that machine: install a missing program, or load a missing kernel module. After an upgrade of the kernel, modules load only once the machine runs the new one.',
  },
  'node-network-unavailable': {
    summary: 'The pod network of the node is not set up.',
    nextStep: 'Check the pods of the network plugin on this node.',
  },

  // References
  'helm-creates-later': {
    summary: 'This {event} hook needs {kind} "{name}", which Helm creates only after the hook has finished.',
    nextStep:
      'Make that object a {event} hook with a helm.sh/hook-weight below {weight}, or run this hook later. Helm runs hooks by weight, and then by name.',
  },
  'helm-deletes-hook': {
    summary: '{kind} "{name}" is a hook that Helm deletes while it is still needed here.',
    nextStep: 'Remove hook-succeeded from its helm.sh/hook-delete-policy, or define it as an ordinary object, too.',
  },
  'helm-skips-hook': {
    summary: '{kind} "{name}" is needed here, but it is a hook that helm install does not create.',
    nextStep: 'Add pre-install to its helm.sh/hook, or make it an ordinary object.',
  },
  'helm-crd-in-templates': {
    summary: 'Helm refuses this custom resource, because its {kind} "{name}" is a template of the same release.',
    nextStep:
      'Move the CRD to the folder crds of the chart, install it before the chart, or make this object a post-install hook.',
  },
  'configmap-missing': {
    summary: 'ConfigMap "{name}" does not exist.',
    nextStep: 'Create it in namespace {namespace}, correct the name, or mark the reference as optional.',
  },
  'secret-missing': {
    summary: 'Secret "{name}" does not exist.',
    nextStep: 'Create it in namespace {namespace}, correct the name, or mark the reference as optional.',
  },
  'configmap-key-missing': {
    summary: 'ConfigMap "{name}" has no key "{key}".',
    nextStep: 'Add the key to the ConfigMap, or correct the reference.',
  },
  'secret-key-missing': {
    summary: 'Secret "{name}" has no key "{key}".',
    nextStep: 'Add the key to the Secret, or correct the reference.',
  },
  'service-account-missing': {
    summary: 'ServiceAccount "{name}" does not exist, so no pod can be created.',
    nextStep: 'Correct serviceAccountName, or create the ServiceAccount.',
    steps: ['create-service-account'],
  },
  'claim-missing': {
    summary: 'PersistentVolumeClaim "{name}" does not exist.',
    nextStep: 'Create it in namespace {namespace}, or correct claimName.',
  },
  'priority-class-missing': {
    summary: 'PriorityClass "{name}" does not exist, so no pod can be created.',
    nextStep: 'Create it, or correct priorityClassName.',
  },
  'runtime-class-missing': {
    summary: 'RuntimeClass "{name}" does not exist, so no pod can be created.',
    nextStep: 'Create it, or correct runtimeClassName.',
  },
  'node-missing': {
    summary: 'The pods are bound to node "{name}", which does not exist.',
    nextStep: 'Correct or remove nodeName.',
  },

  // Admission
  'quota-exceeded': {
    summary: 'Pods cannot be created: they would exceed ResourceQuota "{quota}" ({requested}).',
    nextStep: 'Lower the requests or the replicas, or raise the quota.',
  },
  'quota-needs-resources': {
    summary: 'Pods cannot be created: ResourceQuota "{quota}" requires {resources}.',
    nextStep: 'Set these resources on every container, or add a LimitRange with defaults.',
  },
  'limit-range-violated': {
    summary: 'Pods cannot be created: their resources are outside the LimitRange of the namespace.',
    nextStep: 'Change the requests and limits to fit.',
    steps: ['describe-limit-ranges'],
  },
  'default-limit-too-low': {
    summary: 'Pods cannot be created: they request more {resource} than the limit of {limit} that they get by default.',
    nextStep: 'Set a limit for {resource} in the container, or raise the default.',
    steps: ['describe-limit-ranges'],
  },
  'pod-security-violated': {
    summary: 'Pods cannot be created: they violate the Pod Security level "{level}".',
    nextStep: 'Set the securityContext fields that the evidence names, or change the level of the namespace.',
  },
  'webhook-unavailable': {
    summary: 'Admission webhook "{webhook}" does not respond, so the requests that it matches fail.',
    nextStep: 'Repair its Service and pods. If its software was uninstalled, delete the webhook configuration.',
  },
  'webhook-denied': {
    summary: 'Pods cannot be created: admission webhook "{webhook}" denies them.',
    nextStep: 'Change the pod template as the webhook asks.',
  },
  'admission-policy-denied': {
    summary: 'Pods cannot be created: ValidatingAdmissionPolicy "{policy}" denies them.',
    nextStep: 'Change the pod template as the policy asks.',
  },
  'pods-rejected': {
    summary: 'Pods cannot be created: the API server rejects them.',
    nextStep: 'Correct what the evidence names in the pod template.',
  },

  // Storage
  'storage-class-missing': {
    summary: 'StorageClass "{name}" does not exist, so the claim stays Pending.',
    nextStep: 'Create the class, or recreate the claim with a class that exists.',
    steps: ['list-storage-classes'],
  },
  'default-storage-class-missing': {
    summary: 'The claim names no StorageClass, and the cluster has no default.',
    nextStep: 'Set storageClassName, or mark a class as the default.',
  },
  'volume-missing': {
    summary: 'PersistentVolume "{name}" of the claim does not exist.',
    nextStep: 'Create or restore the volume, or recreate the claim without volumeName.',
  },
  'volume-taken': {
    summary: 'PersistentVolume "{name}" is reserved for another claim, {claim}.',
    nextStep:
      'Use another volume. To reuse a Released volume with its data, set its spec.claimRef to only the namespace and name of this claim.',
  },
  'replicated-volume-problem': {
    summary: 'The replicated volume has a problem: {problem}.',
    nextStep: 'Its condition advises: {step}',
  },
  'claim-expansion-fails': {
    summary: 'The expansion of the claim to {size} has failed, so it still has {capacity}.',
    nextStep:
      "Lower the claim's storage request, or have an administrator enlarge the pools or disks. The expansion then goes on by itself.",
  },
  'claim-beyond-size': {
    summary:
      'The claim holds more than its size. While its disk is nearly full, the pods that write to it are stopped.',
    nextStep:
      "Delete files, or expand the claim. In a Compose project, raise the volume's x-nestor.size. A pod without a controller can still mount it.",
    steps: ['grow-claim'],
  },
  'claim-fills-disk': {
    summary: 'The claim has filled the disk of its node, so the pods that write to it are stopped.',
    nextStep: 'Delete files, or have the disk enlarged. A pod without a controller can still mount the claim.',
  },
  'volume-node-missing': {
    summary: 'The volume is on the node {node}, which is not in the cluster.',
    nextStep: 'Bring that machine back, restore the claim from a backup, or delete the claim to start empty.',
  },
  'claim-superseded': {
    summary: 'The cluster was recovered to an earlier time, and the claim has had other data since then.',
    nextStep: 'An administrator chooses its data. A machine that is down may have later data, so bring it back first.',
    steps: ['adopt-volume'],
  },
  'volume-snapshot-fails': {
    summary: 'The VolumeSnapshot is not ready, so no claim can be restored from it.',
    nextStep: 'Correct what the evidence names. If its data is gone, delete it and take a new one.',
  },
  'no-matching-volume': {
    summary: 'No PersistentVolume matches the claim, and nothing provisions one.',
    nextStep:
      'Create a volume with the same class and access modes and at least {size}, or use a class with a provisioner.',
  },
  'provisioning-fails': {
    summary: 'The volume of the claim cannot be provisioned.',
    nextStep: 'Correct what the evidence names in the claim or its StorageClass.',
  },
  'provisioner-absent': {
    summary: 'Provisioner "{provisioner}" has not created a volume for the claim.',
    nextStep: 'Check that its CSI driver is installed and running, or use another StorageClass.',
  },
  'volume-in-use': {
    summary: 'Another pod uses the volume, and its access mode forbids sharing it.',
    nextStep: 'Use one replica with the strategy Recreate, a StatefulSet with a claim per pod, or ReadWriteMany.',
  },
  'needs-kubelet': {
    summary: 'The pod needs {path}, which only a node with a kubelet and a CRI runtime serves.',
    nextStep: 'Run it on a worker that has joined with the flag --kubelet, or turn off the feature that uses the path.',
  },
  'needs-docker': {
    summary: 'The pod needs {path}, but its node does not run pods with Docker.',
    nextStep: 'Check that Docker runs on the node, or turn off the feature that uses the socket.',
  },
  'device-claim-unsupported': {
    summary: 'The resource claim "{name}" needs dynamic resource allocation, which Nestor lacks.',
    nextStep: 'Request the device in resources.limits, and run its device plugin on a worker with a kubelet.',
  },
  'user-namespaces-unsupported': {
    summary: 'The pod sets hostUsers: false, but node {node} does not support user namespaces.',
    nextStep: 'Use a node with Linux 6.3 and the native runtime as root with crun or runc, or remove hostUsers.',
  },
  'csi-plugin-missing': {
    summary: 'The CSI driver {driver} is not registered on node {node}.',
    nextStep: 'Install the driver, and check that its DaemonSet has a ready pod on that node.',
  },
  'host-path-invalid': {
    summary: 'A hostPath volume does not exist on the node, or has another type.',
    nextStep: 'Correct the path, create it on the node, or use the type DirectoryOrCreate.',
  },
  'mount-fails': {
    summary: 'A volume cannot be attached or mounted.',
    nextStep: 'Check the volume and its driver on node {node}.',
  },

  // Scheduling
  'no-nodes': { summary: 'The pod cannot be scheduled: the cluster has no nodes.', nextStep: 'Add a node.' },
  'resource-not-offered': {
    summary: 'The pod cannot be scheduled: it requests {resource}, which no node offers.',
    nextStep: 'Correct the name of the resource, or run its device plugin on a worker with a kubelet.',
  },
  'request-too-large': {
    summary: 'The pod cannot be scheduled: it requests {request} of {resource}, and the largest node has {largest}.',
    nextStep: 'Lower the request and check its unit, or add a larger node.',
  },
  'cluster-full': {
    summary: 'The pod cannot be scheduled: no node has enough free {resource} for its request of {request}.',
    nextStep: 'Lower the requests of this or other pods, or add a node.',
  },
  'too-many-pods': {
    summary: 'The pod cannot be scheduled: the nodes run their maximum number of pods.',
    nextStep: 'Remove pods, or add a node.',
  },
  'node-selector-unmatched': {
    summary: 'No node matches the node selector or node affinity of the pod ({selector}).',
    nextStep: 'Correct it, or label a node.',
    steps: ['list-node-labels'],
  },
  'nodes-cordoned': {
    summary: 'The pod cannot be scheduled: the nodes that would fit are cordoned.',
    nextStep: 'Uncordon a node when its maintenance has ended.',
    steps: ['uncordon-node'],
  },
  'nodes-refuse-pods': {
    summary:
      'The pod cannot be scheduled: the nodes are short of disk space or memory, down, or reserved for other pods.',
    nextStep: 'An administrator can see why the nodes refuse pods.',
    steps: ['diagnose-cluster'],
  },
  'taint-not-tolerated': {
    summary: 'The pod cannot be scheduled: it does not tolerate the taint {taint}.',
    nextStep: 'Add a toleration, or remove the taint from a node.',
  },
  'host-port-taken': {
    summary: 'The pod cannot be scheduled: its hostPort is taken on every node.',
    nextStep: 'Use a Service instead of hostPort, or run at most one replica per node.',
  },
  'anti-affinity-unsatisfied': {
    summary: 'The pod cannot be scheduled: pod anti-affinity excludes every node.',
    nextStep: 'Make the rule preferred, add nodes, or lower replicas. In a rollout, set maxSurge to 0.',
  },
  'pod-affinity-unsatisfied': {
    summary: 'The pod cannot be scheduled: no node runs the pods that its affinity requires.',
    nextStep: 'Correct the selector or the topologyKey of the rule, or start those pods.',
  },
  'topology-spread-unsatisfied': {
    summary: 'The pod cannot be scheduled: no node satisfies its topology spread constraints.',
    nextStep: 'Check that the nodes have the label in topologyKey, or use whenUnsatisfiable: ScheduleAnyway.',
  },
  'volume-node-conflict': {
    summary: 'The pod cannot be scheduled: its volume is on a node or in a zone where it cannot run.',
    nextStep: 'Let the pod run where its volume is, or move the data to a new volume.',
  },
  'storage-capacity-lacking': {
    summary: 'No node reports enough free storage for the claims of the pod.',
    nextStep: 'Request less, or check that the CSI driver runs and publishes CSIStorageCapacity objects.',
  },
  'scheduler-absent': {
    summary: 'Scheduler "{name}" has not looked at the pod.',
    nextStep: 'Start that scheduler. If its name is wrong, correct or remove schedulerName.',
  },
  'scheduling-gated': {
    summary: 'The pod waits for its scheduling gates: {gates}.',
    nextStep: 'Check the controller that should remove them, or remove them from the pod.',
  },
  unschedulable: { summary: 'The pod cannot be scheduled.', nextStep: 'The evidence gives the reason for each node.' },

  // Images
  'image-name-invalid': {
    summary: '"{image}" is not a valid image name.',
    nextStep: 'Use registry/repository:tag in lower case, without a scheme, spaces or unexpanded variables.',
  },
  'image-never-pulled': {
    summary: 'Image "{image}" is not on the node, and imagePullPolicy is Never.',
    nextStep: 'Load the image onto the node, or change imagePullPolicy.',
  },
  'pull-secret-missing': {
    summary: 'Image "{image}" cannot be pulled, and pull Secret "{name}" does not exist.',
    nextStep: 'Create it in namespace {namespace} as a Secret of the type docker-registry, or correct the name.',
  },
  'pull-secret-wrong-type': {
    summary: 'Image "{image}" cannot be pulled, and Secret "{name}" is not a registry credential.',
    nextStep: 'Recreate it as a Secret of the type docker-registry.',
  },
  'pull-secret-unused': {
    summary: 'Image "{image}" cannot be pulled: its registry asks for a login, and the pod has no imagePullSecrets.',
    nextStep: 'If Secret "{name}" has the login for this registry, add it to imagePullSecrets.',
  },
  'image-wrong-platform': {
    summary: 'Image "{image}" is not built for the architecture of the node.',
    nextStep: 'Build it for that platform, or select other nodes. If it starts a script, check the #! line.',
  },
  'image-not-found': {
    summary: 'Image "{image}" cannot be pulled: it was not found.',
    nextStep: 'Correct its name or tag, or push it.',
  },
  'image-unauthorized': {
    summary: 'Image "{image}" cannot be pulled: it is private or does not exist.',
    nextStep:
      'Check its name, and the credentials in imagePullSecrets. Without a registry, upload the image to this namespace.',
  },
  'image-upload-unavailable': {
    summary: 'The uploaded image "{image}" cannot be fetched from the servers.',
    nextStep: 'Start the server that has the image. If the image is lost, upload it again, and restart the workload.',
    steps: ['diagnose-cluster'],
  },
  'image-rate-limited': {
    summary: 'Image "{image}" cannot be pulled: the registry limits the rate of pulls.',
    nextStep: 'Sign in with imagePullSecrets, or use a mirror.',
  },
  'registry-untrusted': {
    summary: 'Image "{image}" cannot be pulled: TLS to its registry fails.',
    nextStep: 'Give the nodes the CA of the registry, or configure it as an insecure registry.',
  },
  'registry-unreachable': {
    summary: 'Image "{image}" cannot be pulled: the node cannot reach its registry.',
    nextStep: 'Check the image name, then the DNS, proxy and firewall of the node.',
  },
  'image-pull-fails': {
    summary: 'Image "{image}" cannot be pulled.',
    nextStep: 'Check its name, and the access to its registry.',
  },

  // Network policies
  'dns-blocked': {
    summary: 'The NetworkPolicy blocks DNS, so its pods cannot resolve any name, unless DNS runs on their node.',
    nextStep: 'Allow egress to port 53, UDP and TCP, in namespace kube-system.',
  },
  'policy-allows-service-port': {
    summary: 'The NetworkPolicy allows port {port} of Service "{name}", but the pods get its traffic on port {target}.',
    nextStep: 'Allow port {target}. Policies see the port of the pod, not of the Service.',
  },
  'egress-blocked': {
    summary: 'The NetworkPolicy blocks egress from {from} to {to} on port {port}.',
    nextStep: 'Add an egress rule for these pods and this port. Policies see the port of the pod, not of the Service.',
  },
  'ingress-blocked': {
    summary: 'The NetworkPolicy blocks ingress to {to} on port {port} from {from}.',
    nextStep:
      'Add an ingress rule for these pods and this port. A peer in another namespace needs a namespaceSelector. With Compose, put both services on one network; two projects must give it the same name.',
  },
  'policy-selector-typo': {
    summary: 'The selector {selector} of the NetworkPolicy matches no pod.',
    nextStep: 'Correct the selector.',
  },

  // Services
  'selector-matches-nothing': {
    summary: 'The selector {selector} of the Service matches no pod, so it has no endpoints.',
    nextStep: 'Make it match the labels of the pod template.',
    steps: ['list-pod-labels'],
  },
  'selector-of-other-workload': {
    summary: 'The Service selects {selected}, which lacks its targetPort. It seems to be meant for {intended}.',
    nextStep: 'Make the selector match {intended}. Change targetPort only if you mean to publish {selected}.',
  },
  'target-port-name-unknown': {
    summary: 'The targetPort "{port}" of the Service is not the name of a container port.',
    nextStep: 'Name the container port so, or use its number.',
  },
  'target-port-mismatch': {
    summary: 'The Service sends traffic to port {port} (targetPort), but its pods declare {declared}.',
    nextStep: 'Set targetPort to the port on which the container listens.',
  },
  'listens-on-other-protocol': {
    summary: 'The Service sends {protocol} to port {port}, but container "{container}" listens there only on {actual}.',
    nextStep: 'Set protocol: {actual} on the port of the Service and on the port of the container.',
  },
  'listens-on-other-port': {
    summary: 'The Service sends traffic to port {port} (targetPort), but container "{container}" listens on {actual}.',
    nextStep: 'Set targetPort to {actual}, or make the program listen on {port}.',
  },
  'target-port-closed': {
    summary:
      'The Service sends traffic to port {port} (targetPort), but container "{container}" refuses connections there.',
    nextStep:
      'Set targetPort to the port on which the program listens, and make it listen on 0.0.0.0. If it starts slowly, add a readinessProbe.',
  },
  'service-protocol-mismatch': {
    summary: 'The Service uses {protocol} for port {port}, but its pods declare {declared}.',
    nextStep: 'Set the same protocol on both.',
  },
  'service-selects-other-pods': {
    summary: 'The Service also selects the pods of {workload}, which do not declare port {port}.',
    nextStep: 'Add a label to the selector that only the intended pods have.',
  },
  'service-mixes-releases': {
    summary: 'The Service selects the pods of several releases: {names}.',
    nextStep: 'Add the label app.kubernetes.io/instance to its selector.',
  },
  'service-port-missing': {
    summary: 'Service "{name}" has no port {port}. Its ports are: {ports}.',
    nextStep: 'Use a port of the Service, not its targetPort.',
  },
  'headless-port-unmapped': {
    summary: 'Service "{name}" is headless, so it does not map port {port} to port {target} of its pods.',
    nextStep: 'Connect to port {target}, or give the Service a cluster IP.',
  },
  'service-without-endpoints': {
    summary: 'The Service has no ready endpoints.',
    nextStep: 'Deploy its workload, or scale it up. A Service without a selector needs an EndpointSlice.',
  },
  'operator-service-empty': {
    summary: 'The Service has no endpoints: the operator of {owner} has given no pod the labels {selector}.',
    nextStep: 'This is normal during a failover. If it lasts, read the status of {owner} and the log of its operator.',
  },
  'pods-starting': {
    summary: 'The pods of the Service are still starting.',
    nextStep: 'Ask again when the time that their probes allow has passed.',
  },
  'dns-unavailable': {
    summary: 'The DNS Service of the cluster has no ready endpoints.',
    nextStep: 'Check the DNS pods in namespace kube-system.',
  },
  'docker-resolver': {
    summary: 'Container "{container}" asks the DNS resolver of Docker, 127.0.0.11, which pods do not have.',
    nextStep:
      'Use the nameserver in /etc/resolv.conf. nginx also needs full names, such as api.shop.svc.cluster.local.',
  },
  'dns-policy-wrong': {
    summary: 'The pod uses the DNS server of its node, which does not know Services.',
    nextStep: 'Set dnsPolicy to ClusterFirst, or to ClusterFirstWithHostNet with hostNetwork.',
  },
  'machine-port-in-use': {
    summary: 'Port {port} gets no traffic, because the machine or the cluster itself uses it.',
    nextStep: 'Publish another port, or use an Ingress for a website.',
  },
  'load-balancer-pending': {
    summary: 'The LoadBalancer Service has no external address.',
    nextStep: 'Check that a load balancer controller runs and has a free address, or use NodePort.',
  },
  'statefulset-service-missing': {
    summary: 'Service "{name}" in serviceName does not exist, so the pods have no DNS names.',
    nextStep: 'Set serviceName to the headless Service of the pods.',
  },
  'peers-unpublished': {
    summary:
      'The pods look for each other through this headless Service, but their names resolve only once they are ready.',
    nextStep: 'Set publishNotReadyAddresses: true. A StatefulSet may also need podManagementPolicy: Parallel.',
  },
  'pod-name-unresolved': {
    summary: 'The pod name {host} does not resolve: "{service}" is not the headless Service of that pod.',
    nextStep: 'The Service needs clusterIP: None, and the StatefulSet must name it in serviceName.',
  },

  // Ingress and Gateway API
  'backend-service-missing': {
    summary: 'The backend Service "{name}" does not exist.',
    nextStep: 'Create it in namespace {namespace}, or correct the name.',
  },
  'ingress-refuses-requests': {
    summary: 'Requests to the Ingress get 503, because the ingress cannot use one of its annotations or backends.',
    nextStep: 'Correct the annotation or the backend that the event names.',
  },
  'ingress-class-missing': {
    summary: 'IngressClass "{name}" does not exist, so no controller serves the Ingress.',
    nextStep: 'Install its controller, or use a class that exists.',
    steps: ['list-ingress-classes'],
  },
  'default-ingress-class-missing': {
    summary: 'The Ingress names no class, and the cluster has no default.',
    nextStep: 'Set ingressClassName, or install an ingress controller.',
  },
  'route-conflict': {
    summary: 'Ingress {other} already routes {route} to another backend.',
    nextStep: 'Remove one of the two rules, or change its host or path.',
  },
  'host-shared': {
    summary: 'An Ingress of another namespace serves the same host, and can get its requests.',
    nextStep: 'Unless that is intended, remove one of them. An administrator can reserve a domain for one team.',
  },
  'backend-protocol-wrong': {
    summary: 'The Ingress sends {used} to Service "{name}", whose pods speak {needed}.',
    nextStep: 'Set the annotation nginx.ingress.kubernetes.io/backend-protocol to {needed}, or use another port.',
  },
  'host-rejected': {
    summary: 'Container "{container}" rejects requests for the host {host}.',
    nextStep: 'Add {host} to the allowed hosts or server names of the program.',
  },
  'rewrite-drops-path': {
    summary: 'rewrite-target replaces every path with {target}, so the rest of the path is lost.',
    nextStep: 'Capture the rest, as in path /shop/(.*) with rewrite-target /$1, or remove the annotation.',
  },
  'redirect-loop': {
    summary: 'The redirects of {host} form a loop.',
    nextStep:
      'If TLS ends at the ingress, make the program trust X-Forwarded-Proto, or turn off its redirect to HTTPS. Otherwise check rewrites.',
  },
  'host-leads-elsewhere': {
    summary: 'The ingress at {address} serves the URL, but the request to {host} fails.',
    nextStep: 'Point the DNS record of {host} to {address}, or check the load balancer in front of it.',
  },
  'dns-record-missing': {
    summary: '{host} has no {type} record in DNS.',
    nextStep: 'At your DNS provider, create the record: name {host}, type {type}, value {wanted}.',
  },
  'dns-record-wrong': {
    summary: 'The {type} record of {host} has {found}, but the cluster is at {wanted}.',
    nextStep:
      'At your DNS provider, set the {type} record of {host} to {wanted}. If a CDN is in front, make it forward to that address.',
  },
  'dns-record-stray': {
    summary: '{host} also has an {type} record with {found}, where this machine does not find the site.',
    nextStep: 'Delete that record, unless the address belongs to a server. Visitors and the CA may use it first.',
  },
  'page-asset-fails': {
    summary: 'The page loads, but its script or style sheet {path} does not.',
    nextStep:
      'Set the base path of the application to the path of the page, or route {path} to a server that has the file.',
  },
  'path-not-rewritten': {
    summary: 'Service "{name}" gets requests with the prefix {path}, and responds to all of them with 404.',
    nextStep:
      'Remove the prefix with a rewrite (rewrite-target, or a URLRewrite filter), or make the program serve below {path}.',
  },
  'certificate-order-failed': {
    summary: 'Ordering a certificate for Secret "{name}" by ACME has failed.',
    nextStep: 'Remove the cause that the event names. The order is then repeated automatically.',
  },
  'tls-secret-unnamed': {
    summary: 'A TLS entry names no Secret, so its hosts get a self-signed certificate.',
    nextStep: 'Add secretName. With ACME, the Secret need not exist.',
  },
  'tls-secret-missing': {
    summary: 'TLS Secret "{name}" does not exist.',
    nextStep: 'Create it in namespace {namespace} as a Secret of the type tls, or check its issuer.',
  },
  'certificate-invalid': {
    summary: 'Secret "{name}" has no valid certificate in tls.crt.',
    nextStep: 'Recreate it from PEM files, as a Secret of the type tls.',
  },
  'certificate-expired': {
    summary: 'The certificate in Secret "{name}" expired on {date}.',
    nextStep: 'Renew the certificate, and update the Secret.',
  },
  'certificate-wrong-host': {
    summary: 'The certificate in Secret "{name}" is not valid for {host}, only for: {hosts}.',
    nextStep: 'Issue a certificate with that host among its subject alternative names.',
  },
  'gateway-missing': {
    summary: 'Gateway "{name}" in parentRefs does not exist in namespace {namespace}.',
    nextStep: 'Correct the name or the namespace in parentRefs.',
  },
  'gateway-class-missing': {
    summary: 'GatewayClass "{name}" does not exist, so no controller serves the Gateway.',
    nextStep: 'Install its controller, or use a GatewayClass that exists.',
  },
  'route-not-accepted': {
    summary: 'Gateway "{name}" does not accept the route ({reason}).',
    nextStep: 'Compare sectionName and hostnames with the listeners of the Gateway, and check their allowedRoutes.',
  },
  'reference-not-permitted': {
    summary: 'The route refers to another namespace without a ReferenceGrant.',
    nextStep: 'Create a ReferenceGrant in the namespace of the backend.',
  },

  // RBAC
  'role-missing': {
    summary: '{kind} "{name}" in roleRef does not exist, so the binding grants nothing.',
    nextStep: 'Create the role, or recreate the binding with the right name and kind.',
  },
  'subject-missing': {
    summary: 'The binding names ServiceAccount "{name}", which does not exist in namespace {namespace}.',
    nextStep: 'Correct the name or the namespace of the subject.',
  },
  'subject-wrong-namespace': {
    summary: 'RBAC denies a request of {user}: {binding} names that ServiceAccount in namespace {named}.',
    nextStep: 'Give the binding a subject with the namespace {namespace}.',
  },
  'service-account-unused': {
    summary:
      'The pod runs as ServiceAccount "default", which may not {verb} {resource}. ServiceAccount "{name}" may, but no pod uses it.',
    nextStep: 'Set serviceAccountName: {name} in the pod spec.',
  },
  'api-access-denied': {
    summary: 'RBAC forbids {user} to {verb} {resource}.',
    nextStep: 'Grant that verb with a Role and a RoleBinding, and check serviceAccountName.',
  },
  'token-not-mounted': {
    summary: 'Container "{container}" needs the token of its ServiceAccount, which is not mounted.',
    nextStep: 'Set automountServiceAccountToken: true on the pod.',
  },

  // Containers
  'runs-as-root': {
    summary: 'Container "{container}" has runAsNonRoot, but its user is root or not a number.',
    nextStep: 'Set securityContext.runAsUser to a number other than 0.',
  },
  'refuses-root': {
    summary: 'The program in container "{container}" refuses to run as root.',
    nextStep: 'Set securityContext.runAsUser to the user of the program, and fsGroup for its volumes.',
  },
  'capability-dropped': {
    summary: 'Container "{container}" changes its user or the owner of files, but its capabilities are dropped.',
    nextStep: 'Add CHOWN, SETUID and SETGID, or run it as its unprivileged user from the start.',
  },
  'script-split': {
    summary: 'The shell of container "{container}" runs only the first argument after -c, and ignores the others.',
    nextStep: 'Put the whole script into one list item.',
  },
  'command-not-found': {
    summary: 'The command of container "{container}" is not found in its image.',
    nextStep: 'Correct command and args. Each argument is a list item of its own; shell syntax needs sh -c.',
  },
  'command-not-executable': {
    summary: 'The command of container "{container}" is not executable.',
    nextStep: 'Make the file executable. For a script from a ConfigMap, set defaultMode: 0755.',
  },
  'out-of-memory': {
    summary: 'Container "{container}" exceeded its memory limit of {limit} and was OOM-killed.',
    nextStep: 'Raise resources.limits.memory, or make the program use less.',
  },
  'child-out-of-memory': {
    summary: 'Container "{container}" runs, but some of its processes were OOM-killed. Its memory limit is {limit}.',
    nextStep: 'Raise resources.limits.memory, or start fewer workers.',
  },
  'node-out-of-memory': {
    summary: 'Container "{container}" has no memory limit, and was OOM-killed when its node ran out.',
    nextStep: 'Set a memory request that covers what it uses.',
  },
  'memory-unit-wrong': {
    summary:
      'Container "{container}" has {amount} of memory, which is too little to start. The suffix m means thousandths of a byte.',
    nextStep: 'Use the suffix Mi or Gi.',
  },
  'heap-exhausted': {
    summary: 'Container "{container}" crashes: the heap of its runtime is full.',
    nextStep: 'Raise the heap size (-Xmx, --max-old-space-size) and the memory limit with it, or look for a leak.',
  },
  'sub-path-missing': {
    summary: 'Volume "{volume}" has no file "{subPath}" (subPath), so {path} is an empty directory.',
    nextStep: 'Set subPath to a key of the ConfigMap or Secret.',
  },
  'mounted-as-directory': {
    summary: 'Volume "{volume}" is mounted at {path} as a directory, but the program expects a file.',
    nextStep: 'Add subPath with the key of the file, or mount the volume at the parent directory.',
  },
  'file-not-in-volume': {
    summary: 'Container "{container}" needs {path}, but volume "{volume}" covers {mountPath} and has no such file.',
    nextStep: 'A mount hides the files of the image. Mount single files with subPath, or add the file to the volume.',
  },
  'script-line-endings': {
    summary: 'Container "{container}" cannot run {path}: the script has Windows line endings (CRLF).',
    nextStep: 'Convert it with dos2unix, and create its ConfigMap again.',
  },
  'interpreter-missing': {
    summary: 'The command of container "{container}" exists, but its interpreter or dynamic linker does not.',
    nextStep:
      'For a script, check its #! line, and that it has no Windows line endings. For a binary, link it statically, or use a base image with the C library that it was built for.',
  },
  'service-link-conflict': {
    summary:
      'Container "{container}" crashes: Service "{service}" sets the variable {variable} to a URL, not a number.',
    nextStep: 'Set enableServiceLinks: false on the pod, or set {variable} in env.',
  },
  'secret-line-break': {
    summary: 'Container "{container}" cannot log in, and key "{key}" of Secret "{name}" ends with a line break.',
    nextStep: 'Encode the value with echo -n, or use stringData. Then restart the pods.',
  },
  'read-only-filesystem': {
    summary: 'Container "{container}" writes to a read-only file system.',
    nextStep:
      'With readOnlyRootFilesystem, mount an emptyDir where it writes. To change a file of a ConfigMap or Secret, copy it to an emptyDir first.',
  },
  'volume-permission-denied': {
    summary: 'Container "{container}" runs as a user without permission for the volume at {path}.',
    nextStep: 'Set securityContext.fsGroup on the pod, or change the owner or mode of the files.',
  },
  'file-permission-denied': {
    summary: 'Container "{container}" crashes: permission denied for its user.',
    nextStep: 'Run it as the user that the image expects, or mount an emptyDir where it writes.',
  },
  'privileged-port': {
    summary: 'Container "{container}" crashes: it has no permission to listen on a port below 1024.',
    nextStep: 'Listen on a higher port, and set the targetPort of the Service to it.',
  },
  'socket-file-exists': {
    summary: 'Container "{container}" cannot listen: the file of its Unix socket already exists.',
    nextStep: 'Delete the file before the program starts. Volumes, also emptyDirs, keep it when a container restarts.',
  },
  'port-in-use': {
    summary: 'Container "{container}" cannot listen: its port is already in use.',
    nextStep: 'The containers of a pod share their ports. Give each its own.',
  },
  'variable-missing': {
    summary: 'Container "{container}" needs the environment variable {name}.',
    nextStep: 'Add it to env.',
  },
  'variable-unexpanded': {
    summary: 'Container "{container}" gets the text {reference} instead of the value of that variable.',
    nextStep: 'Kubernetes expands only $(NAME), and only if the variable is defined earlier in env.',
  },
  'variable-invalid': {
    summary: 'Container "{container}" rejects the value of the environment variable {name}.',
    nextStep: 'Correct the value as the log asks.',
  },
  'arguments-invalid': {
    summary: 'The program in container "{container}" rejects its arguments.',
    nextStep:
      'Correct command and args. Each argument is a list item of its own, and args replaces the CMD of the image.',
  },
  'configuration-invalid': {
    summary: 'The program in container "{container}" rejects its configuration.',
    nextStep: 'Correct the line that the log names, usually in a ConfigMap. Then restart the pods.',
  },
  'module-missing': {
    summary: 'Container "{container}" needs a module or library that is not in its image.',
    nextStep: 'Add it to the image or correct its name in the code, and check that no volume hides it.',
  },
  'disk-full': {
    summary: 'Container "{container}" cannot write: its volume or disk is full.',
    nextStep: 'Enlarge the claim or the sizeLimit of the emptyDir, or delete files.',
  },
  'data-directory-not-empty': {
    summary: 'Container "{container}" cannot initialize its data directory, which is not empty.',
    nextStep: 'Use a subdirectory of the volume: set subPath, or PGDATA for PostgreSQL.',
  },
  'data-directory-owner': {
    summary: 'Container "{container}" rejects the owner or the mode of its data directory.',
    nextStep:
      'Let the program create a subdirectory of the volume, and run it as the user that owns the data. If the pod has an fsGroup, set fsGroupChangePolicy: OnRootMismatch, and correct the mode with chmod.',
  },
  'data-version-mismatch': {
    summary: 'Container "{container}" cannot read its data, which another version has written.',
    nextStep: 'Go back to the earlier image, and migrate the data.',
  },
  'data-directory-locked': {
    summary: 'Container "{container}" cannot lock its data: another process uses it.',
    nextStep: 'Use one replica with the strategy Recreate, or a StatefulSet with a claim per pod.',
  },
  'login-refused': {
    summary: 'Container "{container}" cannot log in: the server rejects its user or password.',
    nextStep:
      'Give client and server the same credentials. A database keeps the password with which its volume was initialized.',
  },
  'writes-to-replica': {
    summary: 'Container "{container}" writes to a read-only replica of its database.',
    nextStep: 'Use a Service whose selector matches only the primary.',
  },
  'database-missing': {
    summary: 'Container "{container}" asks for a database that does not exist.',
    nextStep: 'Correct the name of the database, or create it.',
  },
  'server-untrusted': {
    summary: 'Container "{container}" does not trust the certificate of a server.',
    nextStep: 'Mount the CA of the server, and use a host name that its certificate has.',
  },
  'protocol-mismatch': {
    summary: 'Container "{container}" and a server disagree on whether to use TLS.',
    nextStep: 'Correct the scheme, the port or the sslmode in the address.',
  },
  'file-missing': {
    summary: 'Container "{container}" needs {path}, which does not exist.',
    nextStep: 'Correct the path, add the file to the image, or mount a volume that has it at that path.',
  },
  'host-unknown': {
    summary: 'Container "{container}" needs the host "{host}", but no Service has that name.',
    nextStep: 'Create the Service, or correct the address. A Service in another namespace is <name>.<namespace>.',
  },
  'pod-address-stale': {
    summary: 'Container "{container}" connects to {address}, probably the address of a pod that was replaced.',
    nextStep: 'Connect to a Service with a cluster IP, or make the program resolve the name again.',
  },
  'connects-to-localhost': {
    summary: 'Container "{container}" connects to {address}, where nothing in its pod listens.',
    nextStep: 'Use the name of the Service instead of localhost.',
  },
  'listens-on-localhost': {
    summary: 'Container "{container}" listens only on {address}, which probes and Services cannot reach.',
    nextStep: 'Make it listen on 0.0.0.0.',
  },
  'pre-start-failed': {
    summary: 'The service {service} was not started, because its hook {container} exited with code {exitCode}.',
    nextStep: 'Correct the hook, and bring the project up again.',
  },
  'post-start-failed': {
    summary: 'The service runs, but its post_start hook has failed.',
    nextStep: 'Correct the hook. It runs again when the service restarts.',
  },
  'hook-fails': {
    summary: 'The postStart hook of container "{container}" fails, so the container is killed.',
    nextStep: 'Correct or remove lifecycle.postStart.',
  },

  // Probes
  'probe-port-name-unknown': {
    summary:
      'The {probe} of container "{container}" uses the port name "{port}", which the container does not declare.',
    nextStep: 'Name the container port so, or use its number.',
  },
  'probe-host-rejected': {
    summary:
      'The {probe} of container "{container}" fails: the program rejects its Host header, by default the address of the pod.',
    nextStep: 'Add an allowed Host to httpHeaders of the probe.',
  },
  'probe-unauthenticated': {
    summary: 'The {probe} of container "{container}" fails: its command sends no password, or a wrong one.',
    nextStep: 'Give the command the credentials. Run it through sh -c if they are in variables from a Secret.',
  },
  'probe-wrong-port': {
    summary: 'The {probe} of container "{container}" fails on port {port}; the container uses {declared}.',
    nextStep: 'Probe the port on which the container listens.',
  },
  'probe-wrong-protocol': {
    summary: 'The {probe} connects to TCP port {port}, but container "{container}" listens there only on UDP.',
    nextStep: 'Probes cannot use UDP. Probe a TCP port of the program, or use an exec probe.',
  },
  'probe-wrong-path': {
    summary: 'The {probe} of container "{container}" fails: {path} responds with status {status}.',
    nextStep: 'Probe a path that exists and needs no authentication.',
  },
  'probe-wrong-scheme': {
    summary: 'The {probe} of container "{container}" fails: it confuses HTTP and HTTPS.',
    nextStep: 'Set httpGet.scheme to what the port speaks.',
  },
  'probe-command-missing': {
    summary: 'The {probe} of container "{container}" fails: its command is not in the image.',
    nextStep: 'Use a command that the image has, or an httpGet or tcpSocket probe.',
  },
  'probe-times-out': {
    summary: 'The {probe} of container "{container}" fails: it times out after {seconds} s.',
    nextStep: 'Raise timeoutSeconds, or the CPU limit if the container is throttled.',
  },
  'liveness-probe-fails': {
    summary: 'Container "{container}" is restarted because its liveness probe fails.',
    nextStep: 'Check the port and path of livenessProbe. If the program starts slowly, add a startupProbe.',
  },
  'startup-probe-fails': {
    summary: 'Container "{container}" is restarted because its startup probe does not succeed within {seconds} s.',
    nextStep: 'Check the port and path of startupProbe, or raise its failureThreshold.',
  },

  // Containers that fail for a reason of their own
  'container-cannot-start': {
    summary: 'Container "{container}" cannot start.',
    nextStep: 'Correct what the evidence names.',
  },
  'sandbox-fails': {
    summary: 'The node cannot create the sandbox or network of the pod.',
    nextStep: 'Check the network plugin and the container runtime on node {node}.',
  },
  'program-crashed': {
    summary: 'The program in container "{container}" has crashed, although the container keeps running.',
    nextStep: 'Correct what its log names.',
  },
  'container-interrupted': {
    summary: 'Container "{container}" has ended together with its machine or runtime, as in a power cut.',
    nextStep: 'If it has not started again by itself, check what it has left unfinished, and run it again.',
  },
  'container-crashes': {
    summary: 'Container "{container}" crashes with exit code {exitCode}.',
    nextStep: 'Correct what its log names.',
    steps: ['read-container-log', 'read-previous-log'],
  },
  'init-container-fails': {
    summary: 'Init container "{container}" fails with exit code {exitCode}, so the pod does not start.',
    nextStep: 'Correct what its log names.',
    steps: ['read-container-log', 'read-previous-log'],
  },
  'container-exits': {
    summary: 'Container "{container}" exits with code 0, and is restarted again and again.',
    nextStep: 'Keep its process in the foreground. For work that ends, use a Job.',
  },
  'container-ended': {
    summary: 'Container "{container}" has ended with code 0, and its restart policy does not start it again.',
    nextStep:
      'If it is a server, start it again, and keep its process in the foreground. If it is meant to end, set restart: "no".',
  },
  'claim-not-mounted': {
    summary: 'No container mounts the persistent volume "{volume}", so nothing is stored in it.',
    nextStep: 'Copy the data out of the container, then add the volume to volumeMounts.',
  },
  'table-missing': {
    summary: 'Container "{container}" uses a table that its database does not have.',
    nextStep:
      'If this container runs the migrations, correct the one that has failed. Otherwise check that they have run, and that the database keeps its data on a persistent volume.',
  },
  'readiness-probe-fails': {
    summary: 'Container "{container}" runs, but its readiness probe fails, so it gets no requests.',
    nextStep: 'Check what readinessProbe requests or runs, and what the log says.',
    steps: ['read-container-log', 'read-previous-log'],
  },
  'host-unresolved': {
    summary: 'Container "{container}" cannot resolve the host "{host}".',
    nextStep: 'Check the name, then dnsPolicy, dnsConfig and the DNS server of the cluster.',
  },
  'connection-fails': {
    summary: 'Container "{container}" cannot connect to {address}.',
    nextStep: 'Check the address, and that the server listens on that port on 0.0.0.0.',
  },
  'connection-hangs': {
    summary: 'Container "{container}" tries to connect to {address}, and gets no answer.',
    nextStep:
      'Check that the address is right and its host is up. A firewall, or a NetworkPolicy that you cannot read, may drop the packets.',
  },
  'request-fails': {
    summary: 'Container "{container}" is ready, but fails a request that is sent to it directly.',
    nextStep: 'The failure is in the program or its settings, not in the route. Read the response and the log.',
  },
  'path-not-served': {
    summary: 'Container "{container}" itself responds to {path} with status 404.',
    nextStep: 'Check the base path and the files of the program, and that the route leads to the right Service.',
  },
  'url-unreachable': {
    summary: 'This machine cannot connect to {host}.',
    nextStep: 'Check that the ingress controller runs and has this port, and that no firewall blocks it.',
  },
  'url-fails-sometimes': {
    summary: 'The request to {host} failed with a server error, but succeeded at the address of the ingress.',
    nextStep:
      'Ask again. If the results vary, one of several pods fails; if not, check the DNS record and the load balancer.',
  },
  'route-fails': {
    summary: 'The pod serves the request, but the ingress of {host} does not.',
    nextStep:
      'Check the annotations and events of the route, its TLS settings, and NetworkPolicies between the ingress and the pod.',
  },
  'url-fails': {
    summary: 'The request to {host} fails, and it could not be repeated at a pod.',
    nextStep: 'Check the rewrites and the backend protocol of the route, and the log of its pods.',
  },
  'awaited-job-missing': {
    summary: 'Init container "{container}" waits for Job {name}, which does not exist.',
    nextStep: 'Create the Job. With --wait, Helm runs post-install hooks only after the pods are ready.',
  },
  'init-container-stuck': {
    summary: 'Init container "{container}" does not finish, so the pod does not start.',
    nextStep: 'See in its log what it waits for.',
    steps: ['read-container-log', 'read-previous-log'],
  },
  'readiness-gate-unmet': {
    summary: 'The pod is not ready because of its readiness gate {gate}.',
    nextStep: 'Check the controller that sets this condition, or remove the gate.',
  },
  'storage-limit-exceeded': {
    summary: 'The pod was evicted: it exceeded its limit of ephemeral storage.',
    nextStep: 'Raise the ephemeral-storage limit or the sizeLimit of the emptyDir, or write to a persistent volume.',
  },
  'pod-fills-disk': {
    summary: 'The pod waits, because the pod that it replaces filled the disk of the node.',
    nextStep: 'Make it write less, or give it a claim that is large enough.',
  },
  'pod-evicted': {
    summary: 'The pod was evicted because its node ran short of a resource.',
    nextStep: 'Set requests that cover what the pod uses, and delete the evicted pod.',
  },
  'pod-failed': {
    summary: 'The pod has failed: {reason}.',
    nextStep: 'Correct what the evidence names, and recreate the pod.',
  },
  'pod-stuck': {
    summary: 'The pod is scheduled, but its containers do not start.',
    nextStep: 'Check the events of the pod, and the kubelet on node {node}.',
  },

  // Autoscaling
  'autoscaler-target-missing': {
    summary: 'The target of the autoscaler, {kind} "{name}", does not exist.',
    nextStep: 'Correct scaleTargetRef.',
  },
  'autoscaler-without-requests': {
    summary: 'The autoscaler cannot compute utilization: container "{container}" has no {resource} request.',
    nextStep: 'Set resources.requests.{resource} on every container of {workload}.',
  },
  'autoscaler-conflict': {
    summary: 'Autoscaler "{other}" scales the same workload.',
    nextStep: 'Put all metrics into one autoscaler, and delete the other.',
  },
  'autoscaler-without-metrics': {
    summary: 'The autoscaler gets no metrics, so it does not scale.',
    nextStep: 'Check the name of the metric, and that metrics-server or the metrics adapter runs.',
  },

  // Rollouts, Jobs and deletion
  'own-api-unavailable': {
    summary: 'This API of Nestor is unavailable, because the process that serves it does not respond.',
    nextStep: 'It returns by itself when that process runs again. Solve the problems of machines and components first.',
  },
  'api-service-unavailable': {
    summary: 'The aggregated API is unavailable, which also blocks the deletion of namespaces.',
    nextStep: 'Repair its Service and pods. If its software was uninstalled, delete the APIService.',
  },
  'job-deadline-exceeded': {
    summary: 'The Job was stopped after its activeDeadlineSeconds of {seconds} s.',
    nextStep: 'Find out why the Job is slow, or raise the deadline. In a Compose file that is x-nestor.max_duration.',
  },
  'job-failed': {
    summary: 'The Job has failed: {reason}.',
    nextStep: 'Run it again, and read the logs of its pods. Only restartPolicy: Never keeps failed pods.',
  },
  'job-sidecar-running': {
    summary: 'The Job does not finish: its work is done, but container "{container}" keeps running.',
    nextStep: 'Move that container to initContainers, with restartPolicy: Always.',
  },
  'cronjob-blocked': {
    summary: 'The CronJob skips its runs, because Job "{job}" has not finished and concurrencyPolicy is Forbid.',
    nextStep:
      'Find out why the Job hangs, and delete it. To limit a run, set activeDeadlineSeconds, or x-nestor.max_duration in a Compose file.',
  },
  'rollout-paused': {
    summary: 'The Deployment is paused, so its changes are not rolled out.',
    nextStep: 'Resume it when its changes are complete.',
    steps: ['resume-rollout'],
  },
  'statefulset-rollout-blocked': {
    summary: 'The StatefulSet has a new template, but waits for broken pod "{pod}" of the old one.',
    nextStep: 'Delete that pod. The StatefulSet creates it again from the new template.',
    steps: ['delete-pod'],
  },
  'statefulset-pod-stranded': {
    summary: 'The StatefulSet does not replace pod "{pod}", because the lost node {node} may still run it.',
    nextStep: 'Start the machine, or make sure that it is off.',
    steps: ['force-delete-pod'],
  },
  'rollout-stuck': {
    summary: 'The rollout has exceeded its progress deadline.',
    nextStep: 'Check its pods, or go back.',
    steps: ['undo-rollout'],
  },
  'resource-not-ready': {
    summary: 'The controller of the {kind} reports that it is not ready.',
    nextStep: 'Read its status, its events and the log of its controller.',
  },
  'budget-blocks-drain': {
    summary: 'The PodDisruptionBudget allows no eviction, so node {node} cannot be drained.',
    nextStep: 'Add replicas, or lower minAvailable or raise maxUnavailable.',
  },
  'claim-still-used': {
    summary: 'The claim is being deleted, but pod "{pod}" still uses it.',
    nextStep: 'Delete the pod, or scale its workload down.',
  },
  'finalizer-stuck': {
    summary: 'The deletion waits for the finalizer {finalizers}.',
    nextStep:
      'Start the controller that handles it. If that is gone for good, remove it from metadata.finalizers, which skips its cleanup.',
  },
  'namespace-stuck': {
    summary: 'The namespace stays Terminating because its contents cannot be deleted.',
    nextStep: 'Resolve the finalizers or unavailable APIs that the evidence names.',
  },
  'pod-not-deleted': {
    summary: 'The pod is still there after its grace period.',
    nextStep: 'Check the kubelet and the container runtime on node {node}.',
  },
  'replicas-share-machine': {
    summary: 'All {count} replicas run on {node}, so a failure of that machine stops them all.',
    nextStep: 'Replace some of them with pods on other machines.',
    steps: ['spread-replicas'],
  },
} as const;
