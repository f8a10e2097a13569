# Runs the service as a container beside Nestor's docker-compose.yml, with that cluster's kubeconfig.
services:
  pod-log:
    build: .
    init: true
    restart: unless-stopped
    # The kubeconfig names the API's port on this machine, and only its owner may read it.
    network_mode: host
    user: ${KUBECONFIG_OWNER:?set it to the output of id -u}
    environment: { KUBECONFIG: /run/kubeconfig }
    volumes: ['${KUBECONFIG:?set it to the kubeconfig of the cluster}:/run/kubeconfig:ro']
