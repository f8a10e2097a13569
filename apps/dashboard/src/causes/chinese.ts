import { type Catalogue } from '#diagnosis';
import { chineseClusterProblems } from './chinese-cluster';
import { chineseSteps } from './chinese-steps';

/** The Chinese texts of all causes. It is as long as the English catalogue, and has its order. */
export const chinese: Catalogue = {
  didYouMean: '您是否想写“{suggestion}”？',
  steps: chineseSteps,
  causes: {
    ...chineseClusterProblems,
    'manifest-rejected': { summary: '清单被拒绝：{message}', nextStep: '请更正清单。' },
    'object-missing': { summary: '{kind}“{name}”不存在。', nextStep: '请检查名称和命名空间。' },
    'host-not-routed': {
      summary: '没有 Ingress 或 HTTPRoute 为主机 {host} 提供服务。',
      nextStep: '请为该主机添加规则，或更正规则中的主机名。',
    },
    'localhost-name-unknown': {
      summary: '没有 Service、Ingress 或 HTTPRoute 使用名称 {host}。',
      nextStep: '请启动其 Compose 项目，或更正名称。如果服务正在运行但没有名称，请将 x-nestor.port 设为其 HTTP 端口。',
    },
    'compose-service-stopped': {
      summary: '服务 {service} 已停止，而项目 {project} 的其他服务仍在运行。',
      nextStep: '请启动它。如果项目不再需要它，请将其删除。',
    },
    'compose-project-stopped': {
      summary: 'Compose 项目 {project} 已停止。',
      nextStep: '需要时请启动它。',
    },
    'localhost-name-stopped': {
      summary: '名称为 {host} 的服务已停止。',
      nextStep: '请在其 Compose 项目中启动该服务。',
    },
    'localhost-port-closed': {
      summary: '名称 {host} 指向容器“{container}”的端口 {target}，但没有程序监听该端口。',
      nextStep: '请让程序监听 {target}，或将 x-nestor.port 设为其 HTTP 端口。如果服务没有 HTTP 端口，请设为 0。',
    },
    'port-not-published': {
      summary: '没有 Pod 或 Service 发布端口 {port}。',
      nextStep:
        '请启动使用此端口的服务，或发布此端口：使用 Compose 文件中的 ports、hostPort，或 NodePort、LoadBalancer 类型的 Service。',
    },
    'published-port-closed': {
      summary: '端口 {port} 指向容器“{container}”的端口 {target}，但没有程序监听该端口。',
      nextStep: '请发布程序实际监听的端口，或让程序监听 {target}。',
    },
    'path-not-routed': {
      summary: '{host} 的规则都不匹配路径 {path}。',
      nextStep: '请添加该路径。若要包含其下级路径，请使用前缀匹配。',
    },
    'tls-not-configured': {
      summary: 'Ingress 没有 {host} 的证书。',
      nextStep: '请在 spec.tls 中添加该主机和 TLS Secret，或改用 http://。',
    },
    'node-not-ready': {
      summary: '节点未就绪。其上 Pod 的状态未知，也不会有新的 Pod 调度到此节点。',
      nextStep: '请检查该机器、kubelet 和容器运行时是否在运行，以及能否访问 API 服务器。',
    },
    'pod-range-used-up': {
      summary: '节点未就绪，因为集群的 Pod 地址范围已没有可分配给它的网段。',
      nextStep: '请删除不再需要的节点，或创建 Pod 地址范围更大的集群。',
    },
    'node-pressure': {
      summary: '节点报告 {condition}。它会驱逐 Pod 并拒绝新的 Pod。',
      nextStep: '请释放节点上的该项资源，或为其 Pod 设置请求和限制。',
    },
    'node-host-failing': {
      summary: '节点所在的机器缺少或拒绝了 Nestor 所需的功能。',
      nextStep:
        '请在该机器上修复状况中指出的问题：安装缺少的程序，或加载缺少的内核模块。内核升级后，机器须运行新内核才能加载模块。',
    },
    'node-network-unavailable': { summary: '节点的 Pod 网络尚未配置。', nextStep: '请检查此节点上网络插件的 Pod。' },
    'helm-creates-later': {
      summary: '此 {event} 钩子需要 {kind}“{name}”，但 Helm 要等该钩子结束后才会创建它。',
      nextStep:
        '请将该对象设为 helm.sh/hook-weight 小于 {weight} 的 {event} 钩子，或推迟运行此钩子。Helm 先按权重、再按名称运行钩子。',
    },
    'helm-deletes-hook': {
      summary: '{kind}“{name}”是一个钩子，Helm 会在此处仍需要它时将其删除。',
      nextStep: '请从其 helm.sh/hook-delete-policy 中移除 hook-succeeded，或同时将其定义为普通对象。',
    },
    'helm-skips-hook': {
      summary: '此处需要 {kind}“{name}”，但它是 helm install 不会创建的钩子。',
      nextStep: '请在其 helm.sh/hook 中加入 pre-install，或将其改为普通对象。',
    },
    'helm-crd-in-templates': {
      summary: 'Helm 会拒绝此自定义资源，因为其 {kind}“{name}”是同一 release 的模板。',
      nextStep: '请将该 CRD 移到 chart 的 crds 目录、在安装 chart 之前安装它，或将此对象设为 post-install 钩子。',
    },
    'configmap-missing': {
      summary: 'ConfigMap“{name}”不存在。',
      nextStep: '请在命名空间 {namespace} 中创建它、更正名称，或将该引用标记为 optional。',
    },
    'secret-missing': {
      summary: 'Secret“{name}”不存在。',
      nextStep: '请在命名空间 {namespace} 中创建它、更正名称，或将该引用标记为 optional。',
    },
    'configmap-key-missing': {
      summary: 'ConfigMap“{name}”中没有键“{key}”。',
      nextStep: '请在 ConfigMap 中添加该键，或更正引用。',
    },
    'secret-key-missing': {
      summary: 'Secret“{name}”中没有键“{key}”。',
      nextStep: '请在 Secret 中添加该键，或更正引用。',
    },
    'service-account-missing': {
      summary: 'ServiceAccount“{name}”不存在，因此无法创建 Pod。',
      nextStep: '请更正 serviceAccountName，或创建该 ServiceAccount。',
    },
    'claim-missing': {
      summary: 'PersistentVolumeClaim“{name}”不存在。',
      nextStep: '请在命名空间 {namespace} 中创建它，或更正 claimName。',
    },
    'priority-class-missing': {
      summary: 'PriorityClass“{name}”不存在，因此无法创建 Pod。',
      nextStep: '请创建它，或更正 priorityClassName。',
    },
    'runtime-class-missing': {
      summary: 'RuntimeClass“{name}”不存在，因此无法创建 Pod。',
      nextStep: '请创建它，或更正 runtimeClassName。',
    },
    'node-missing': { summary: 'Pod 被绑定到不存在的节点“{name}”。', nextStep: '请更正或删除 nodeName。' },
    'quota-exceeded': {
      summary: '无法创建 Pod：将超出 ResourceQuota“{quota}”（{requested}）。',
      nextStep: '请降低请求量或副本数，或提高配额。',
    },
    'quota-needs-resources': {
      summary: '无法创建 Pod：ResourceQuota“{quota}”要求设置 {resources}。',
      nextStep: '请为每个容器设置这些资源，或添加带默认值的 LimitRange。',
    },
    'limit-range-violated': {
      summary: '无法创建 Pod：其资源超出了命名空间的 LimitRange。',
      nextStep: '请修改请求和限制，使其符合要求。',
    },
    'default-limit-too-low': {
      summary: '无法创建 Pod：其请求的 {resource} 超过了默认获得的限制 {limit}。',
      nextStep: '请在容器中为 {resource} 设置限制，或调高默认值。',
    },
    'pod-security-violated': {
      summary: '无法创建 Pod：违反了 Pod 安全级别“{level}”。',
      nextStep: '请设置证据中提到的 securityContext 字段，或更改命名空间的安全级别。',
    },
    'webhook-unavailable': {
      summary: '准入 Webhook“{webhook}”没有响应，因此与其匹配的请求都会失败。',
      nextStep: '请修复其 Service 和 Pod。如果相应软件已卸载，请删除该 Webhook 配置。',
    },
    'webhook-denied': {
      summary: '无法创建 Pod：被准入 Webhook“{webhook}”拒绝。',
      nextStep: '请按 Webhook 的要求修改 Pod 模板。',
    },
    'admission-policy-denied': {
      summary: '无法创建 Pod：被 ValidatingAdmissionPolicy“{policy}”拒绝。',
      nextStep: '请按该策略的要求修改 Pod 模板。',
    },
    'pods-rejected': { summary: '无法创建 Pod：被 API 服务器拒绝。', nextStep: '请在 Pod 模板中更正证据指出的问题。' },
    'storage-class-missing': {
      summary: 'StorageClass“{name}”不存在，因此申领一直处于 Pending 状态。',
      nextStep: '请创建该存储类，或使用已有的存储类重新创建申领。',
    },
    'default-storage-class-missing': {
      summary: '申领未指定 StorageClass，且集群没有默认存储类。',
      nextStep: '请设置 storageClassName，或将某个存储类设为默认。',
    },
    'volume-missing': {
      summary: '申领所用的 PersistentVolume“{name}”不存在。',
      nextStep: '请创建或恢复该卷，或去掉 volumeName 后重新创建申领。',
    },
    'volume-taken': {
      summary: 'PersistentVolume“{name}”已预留给另一个申领 {claim}。',
      nextStep:
        '请使用其他卷。若要连同数据重用 Released 状态的卷，请将其 spec.claimRef 设为仅含此申领的命名空间和名称。',
    },
    'replicated-volume-problem': {
      summary: '复制卷存在问题：{problem}。',
      nextStep: '其状况建议：{step}',
    },
    'claim-expansion-fails': {
      summary: '此 PVC 扩容到 {size} 失败，容量仍为 {capacity}。',
      nextStep: '请调低申领的存储请求，或请管理员扩大存储池或磁盘。之后扩容会自动继续。',
    },
    'claim-beyond-size': {
      summary: '此 PVC 的数据超过了其容量。磁盘将满时，向其写入的 Pod 会被停止。',
      nextStep:
        '请删除文件，或为此 PVC 扩容。在 Compose 项目中，请调高该卷的 x-nestor.size。没有控制器的 Pod 仍可挂载它。',
    },
    'claim-fills-disk': {
      summary: '此 PVC 占满了节点的磁盘，因此向其写入的 Pod 已被停止。',
      nextStep: '请删除文件或扩大磁盘。没有控制器的 Pod 仍可挂载此 PVC。',
    },
    'volume-node-missing': {
      summary: '卷位于节点 {node}，而该节点不在集群中。',
      nextStep: '请恢复该机器，或从备份还原申领，或删除申领以从空卷开始。',
    },
    'claim-superseded': {
      summary: '集群已恢复到较早的时间点，而该申领此后有过其他数据。',
      nextStep: '需要由管理员为其选择数据。已停机的机器上可能有更新的数据，请先将其恢复。',
    },
    'volume-snapshot-fails': {
      summary: '该 VolumeSnapshot 未就绪，无法用它还原申领。',
      nextStep: '请修正证据中指出的问题。如果其数据已丢失，请删除它并重新创建。',
    },
    'no-matching-volume': {
      summary: '没有与申领匹配的 PersistentVolume，也没有制备器来创建。',
      nextStep: '请创建存储类和访问模式相同、容量不小于 {size} 的卷，或使用带制备器的存储类。',
    },
    'provisioning-fails': {
      summary: '无法为申领制备卷。',
      nextStep: '请在申领或其 StorageClass 中更正证据指出的问题。',
    },
    'provisioner-absent': {
      summary: '制备器“{provisioner}”尚未为申领创建卷。',
      nextStep: '请检查其 CSI 驱动是否已安装并在运行，或使用其他 StorageClass。',
    },
    'volume-in-use': {
      summary: '另一个 Pod 正在使用该卷，而其访问模式不允许共享。',
      nextStep: '请使用单副本加 Recreate 策略、每个 Pod 各有申领的 StatefulSet，或 ReadWriteMany。',
    },
    'needs-kubelet': {
      summary: 'Pod 需要 {path}，只有运行 kubelet 和 CRI 运行时的节点才提供它。',
      nextStep: '请在以 --kubelet 参数加入的工作节点上运行它，或关闭使用该路径的功能。',
    },
    'needs-docker': {
      summary: 'Pod 需要 {path}，但其节点不使用 Docker 运行 Pod。',
      nextStep: '请检查节点上是否运行着 Docker，或关闭使用该套接字的功能。',
    },
    'device-claim-unsupported': {
      summary: '资源申领“{name}”需要动态资源分配，而 Nestor 不支持它。',
      nextStep: '请在 resources.limits 中请求该设备，并在运行 kubelet 的工作节点上运行其设备插件。',
    },
    'user-namespaces-unsupported': {
      summary: 'Pod 设置了 hostUsers: false，但节点 {node} 不支持用户命名空间。',
      nextStep: '请使用 Linux 6.3 及以上、以 root 运行 native 运行时（crun 或 runc）的节点，或删除 hostUsers。',
    },
    'csi-plugin-missing': {
      summary: 'CSI 驱动 {driver} 未在节点 {node} 上注册。',
      nextStep: '请安装该驱动，并检查其 DaemonSet 在该节点上是否有就绪的 Pod。',
    },
    'host-path-invalid': {
      summary: 'hostPath 卷在节点上不存在，或类型不符。',
      nextStep: '请更正路径、在节点上创建它，或使用 DirectoryOrCreate 类型。',
    },
    'mount-fails': { summary: '无法挂接或挂载卷。', nextStep: '请检查节点 {node} 上的卷及其驱动。' },
    'no-nodes': { summary: '无法调度 Pod：集群中没有节点。', nextStep: '请添加节点。' },
    'resource-not-offered': {
      summary: '无法调度 Pod：没有节点提供它请求的 {resource}。',
      nextStep: '请更正资源名称，或在运行 kubelet 的工作节点上运行其设备插件。',
    },
    'request-too-large': {
      summary: '无法调度 Pod：它请求 {request} 的 {resource}，而最大的节点只有 {largest}。',
      nextStep: '请降低请求量并检查单位，或添加更大的节点。',
    },
    'cluster-full': {
      summary: '无法调度 Pod：没有节点有足够的空闲 {resource} 来满足 {request} 的请求。',
      nextStep: '请降低此 Pod 或其他 Pod 的请求量，或添加节点。',
    },
    'too-many-pods': { summary: '无法调度 Pod：各节点的 Pod 数量已达上限。', nextStep: '请删除一些 Pod，或添加节点。' },
    'node-selector-unmatched': {
      summary: '没有节点匹配 Pod 的节点选择器或节点亲和性（{selector}）。',
      nextStep: '请更正它，或为节点添加标签。',
    },
    'nodes-cordoned': {
      summary: '无法调度 Pod：合适的节点均已被封锁。',
      nextStep: '请在维护结束后解除节点的封锁。',
    },
    'nodes-refuse-pods': {
      summary: 'Pod 无法调度：节点磁盘空间或内存不足、已宕机，或已预留给其他 Pod。',
      nextStep: '管理员可以查看节点拒绝 Pod 的原因。',
    },
    'taint-not-tolerated': {
      summary: '无法调度 Pod：它不容忍污点 {taint}。',
      nextStep: '请添加容忍度，或从节点上移除该污点。',
    },
    'host-port-taken': {
      summary: '无法调度 Pod：其 hostPort 在每个节点上都已被占用。',
      nextStep: '请用 Service 代替 hostPort，或每个节点最多运行一个副本。',
    },
    'anti-affinity-unsatisfied': {
      summary: '无法调度 Pod：Pod 反亲和性排除了所有节点。',
      nextStep: '请将规则改为 preferred、添加节点或减少副本。发布期间请将 maxSurge 设为 0。',
    },
    'pod-affinity-unsatisfied': {
      summary: '无法调度 Pod：没有节点在运行其亲和性所要求的 Pod。',
      nextStep: '请更正规则的选择器或 topologyKey，或启动那些 Pod。',
    },
    'topology-spread-unsatisfied': {
      summary: '无法调度 Pod：没有节点满足其拓扑分布约束。',
      nextStep: '请检查节点是否有 topologyKey 指定的标签，或使用 whenUnsatisfiable: ScheduleAnyway。',
    },
    'volume-node-conflict': {
      summary: '无法调度 Pod：其卷位于它无法运行的节点或可用区。',
      nextStep: '请让 Pod 在卷所在的位置运行，或将数据迁移到新卷。',
    },
    'storage-capacity-lacking': {
      summary: '没有节点报告有足够的可用存储来满足该 Pod 的存储声明。',
      nextStep: '请减少请求量，或检查 CSI 驱动是否在运行并发布 CSIStorageCapacity 对象。',
    },
    'scheduler-absent': {
      summary: '调度器“{name}”尚未处理此 Pod。',
      nextStep: '请更正或删除 schedulerName，或启动该调度器。',
    },
    'scheduling-gated': {
      summary: 'Pod 正在等待其调度门控：{gates}。',
      nextStep: '请检查负责移除它们的控制器，或将其从 Pod 中移除。',
    },
    unschedulable: { summary: '无法调度 Pod。', nextStep: '证据中给出了每个节点的原因。' },
    'image-name-invalid': {
      summary: '“{image}”不是有效的镜像名称。',
      nextStep: '请使用小写的 registry/repository:tag，不要包含协议、空格或未展开的变量。',
    },
    'image-never-pulled': {
      summary: '节点上没有镜像“{image}”，且 imagePullPolicy 为 Never。',
      nextStep: '请将镜像加载到节点上，或更改 imagePullPolicy。',
    },
    'pull-secret-missing': {
      summary: '无法拉取镜像“{image}”，且拉取 Secret“{name}”不存在。',
      nextStep: '请在命名空间 {namespace} 中将其创建为 docker-registry 类型的 Secret，或更正名称。',
    },
    'pull-secret-wrong-type': {
      summary: '无法拉取镜像“{image}”，且 Secret“{name}”不是镜像仓库凭据。',
      nextStep: '请将其重新创建为 docker-registry 类型的 Secret。',
    },
    'pull-secret-unused': {
      summary: '无法拉取镜像“{image}”：其镜像仓库要求登录，而 Pod 没有 imagePullSecrets。',
      nextStep: '如果 Secret“{name}”包含该镜像仓库的凭据，请将其添加到 imagePullSecrets。',
    },
    'image-wrong-platform': {
      summary: '镜像“{image}”不是为该节点的架构构建的。',
      nextStep: '请为该平台构建镜像，或选择其他节点。如果它启动的是脚本，请检查 #! 行。',
    },
    'image-not-found': {
      summary: '无法拉取镜像“{image}”：未找到该镜像。',
      nextStep: '请更正其名称或标签，或先推送该镜像。',
    },
    'image-unauthorized': {
      summary: '无法拉取镜像“{image}”：它是私有镜像或不存在。',
      nextStep: '请检查其名称以及 imagePullSecrets 中的凭据。如果没有镜像仓库，请将镜像上传到此命名空间。',
    },
    'image-upload-unavailable': {
      summary: '无法从服务器获取已上传的镜像“{image}”。',
      nextStep: '请启动拥有该镜像的服务器。如果镜像已丢失，请重新上传并重启工作负载。',
    },
    'image-rate-limited': {
      summary: '无法拉取镜像“{image}”：镜像仓库限制了拉取频率。',
      nextStep: '请通过 imagePullSecrets 登录，或使用镜像源。',
    },
    'registry-untrusted': {
      summary: '无法拉取镜像“{image}”：与镜像仓库的 TLS 连接失败。',
      nextStep: '请向节点提供镜像仓库的 CA，或将其配置为不安全的镜像仓库。',
    },
    'registry-unreachable': {
      summary: '无法拉取镜像“{image}”：节点无法访问其镜像仓库。',
      nextStep: '请先检查镜像名称，再检查节点的 DNS、代理和防火墙。',
    },
    'image-pull-fails': { summary: '无法拉取镜像“{image}”。', nextStep: '请检查镜像名称和镜像仓库的访问权限。' },
    'dns-blocked': {
      summary: 'NetworkPolicy 阻止了 DNS，因此其 Pod 无法解析任何名称，除非 DNS 运行在其所在节点上。',
      nextStep: '请允许到命名空间 kube-system 中 53 端口（UDP 和 TCP）的出站流量。',
    },
    'policy-allows-service-port': {
      summary: 'NetworkPolicy 允许的是 Service“{name}”的端口 {port}，但 Pod 在端口 {target} 上接收流量。',
      nextStep: '请允许端口 {target}。策略看到的是 Pod 的端口，而不是 Service 的端口。',
    },
    'egress-blocked': {
      summary: 'NetworkPolicy 阻止了从 {from} 到 {to} 端口 {port} 的出站流量。',
      nextStep: '请为这些 Pod 和该端口添加出站规则。策略针对的是 Pod 的端口，而不是 Service 的端口。',
    },
    'ingress-blocked': {
      summary: 'NetworkPolicy 阻止了从 {from} 到 {to} 端口 {port} 的入站流量。',
      nextStep:
        '请为这些 Pod 和该端口添加入站规则。其他命名空间中的对端需要 namespaceSelector。使用 Compose 时，请让两个服务加入同一网络；两个项目必须为该网络设置相同的 name。',
    },
    'policy-selector-typo': {
      summary: 'NetworkPolicy 的选择器 {selector} 不匹配任何 Pod。',
      nextStep: '请更正选择器。',
    },
    'selector-matches-nothing': {
      summary: 'Service 的选择器 {selector} 不匹配任何 Pod，因此它没有端点。',
      nextStep: '请使其与 Pod 模板的标签匹配。',
    },
    'selector-of-other-workload': {
      summary: 'Service 选中了 {selected}，但它没有该 targetPort。此 Service 似乎是为 {intended} 准备的。',
      nextStep: '请使选择器匹配 {intended}。仅当确实要发布 {selected} 时才修改 targetPort。',
    },
    'target-port-name-unknown': {
      summary: 'Service 的 targetPort“{port}”不是任何容器端口的名称。',
      nextStep: '请用该名称命名容器端口，或改用端口号。',
    },
    'target-port-mismatch': {
      summary: 'Service 将流量发往端口 {port}（targetPort），但其 Pod 声明的是 {declared}。',
      nextStep: '请将 targetPort 设为容器监听的端口。',
    },
    'listens-on-other-protocol': {
      summary: 'Service 向端口 {port} 发送 {protocol}，但容器“{container}”在该端口只监听 {actual}。',
      nextStep: '请在 Service 的端口和容器的端口上都设置 protocol: {actual}。',
    },
    'listens-on-other-port': {
      summary: 'Service 将流量发往端口 {port}（targetPort），但容器“{container}”监听的是 {actual}。',
      nextStep: '请将 targetPort 设为 {actual}，或让程序监听 {port}。',
    },
    'target-port-closed': {
      summary: 'Service 将流量发往端口 {port}（targetPort），但容器“{container}”拒绝该端口上的连接。',
      nextStep:
        '请将 targetPort 设为程序实际监听的端口，并让程序监听 0.0.0.0。如果程序启动较慢，请添加 readinessProbe。',
    },
    'service-protocol-mismatch': {
      summary: 'Service 的端口 {port} 使用 {protocol}，但其 Pod 声明的是 {declared}。',
      nextStep: '请在两处设置相同的协议。',
    },
    'service-selects-other-pods': {
      summary: 'Service 还选中了 {workload} 的 Pod，而它们没有声明端口 {port}。',
      nextStep: '请在选择器中添加只有目标 Pod 才有的标签。',
    },
    'service-mixes-releases': {
      summary: '该 Service 选中了多个发布的 Pod：{names}。',
      nextStep: '请在其选择器中添加标签 app.kubernetes.io/instance。',
    },
    'service-port-missing': {
      summary: 'Service“{name}”没有端口 {port}。它的端口有：{ports}。',
      nextStep: '请使用 Service 的端口，而不是其 targetPort。',
    },
    'headless-port-unmapped': {
      summary: 'Service“{name}”是无头服务，不会把端口 {port} 映射到 Pod 的端口 {target}。',
      nextStep: '请连接端口 {target}，或为该 Service 分配集群 IP。',
    },
    'service-without-endpoints': {
      summary: 'Service 没有就绪的端点。',
      nextStep: '请部署或扩容其工作负载。没有选择器的 Service 需要 EndpointSlice。',
    },
    'operator-service-empty': {
      summary: 'Service 没有端点：{owner} 的 Operator 没有给任何 Pod 加上标签 {selector}。',
      nextStep: '故障转移期间这是正常现象。如果持续存在，请查看 {owner} 的状态及其 Operator 的日志。',
    },
    'pods-starting': {
      summary: '该 Service 的 Pod 仍在启动。',
      nextStep: '请在探针允许的时间过后再次查询。',
    },
    'dns-unavailable': {
      summary: '集群的 DNS Service 没有就绪的端点。',
      nextStep: '请检查命名空间 kube-system 中的 DNS Pod。',
    },
    'docker-resolver': {
      summary: '容器“{container}”使用 Docker 的 DNS 解析器 127.0.0.11，而 Pod 中没有该解析器。',
      nextStep: '请使用 /etc/resolv.conf 中的域名服务器。nginx 还需要完整名称，例如 api.shop.svc.cluster.local。',
    },
    'dns-policy-wrong': {
      summary: 'Pod 使用所在节点的 DNS 服务器，该服务器无法解析 Service。',
      nextStep: '请将 dnsPolicy 设为 ClusterFirst；使用 hostNetwork 时设为 ClusterFirstWithHostNet。',
    },
    'machine-port-in-use': {
      summary: '端口 {port} 已被机器或集群自身占用，因此收不到流量。',
      nextStep: '请发布其他端口；网站请使用 Ingress。',
    },
    'load-balancer-pending': {
      summary: 'LoadBalancer 类型的 Service 没有外部地址。',
      nextStep: '请检查负载均衡控制器是否在运行并有空闲地址，或使用 NodePort。',
    },
    'statefulset-service-missing': {
      summary: 'serviceName 中的 Service“{name}”不存在，因此 Pod 没有 DNS 名称。',
      nextStep: '请将 serviceName 设为这些 Pod 的无头 Service。',
    },
    'peers-unpublished': {
      summary: '这些 Pod 通过此无头 Service 互相查找，但它们的名称只有在就绪后才能解析。',
      nextStep: '请设置 publishNotReadyAddresses: true。StatefulSet 可能还需要 podManagementPolicy: Parallel。',
    },
    'pod-name-unresolved': {
      summary: 'Pod 域名 {host} 无法解析：“{service}”不是该 Pod 的无头 Service。',
      nextStep: '该 Service 需要 clusterIP: None，且 StatefulSet 必须在 serviceName 中指定它。',
    },
    'backend-service-missing': {
      summary: '后端 Service“{name}”不存在。',
      nextStep: '请在命名空间 {namespace} 中创建它，或更正名称。',
    },
    'ingress-refuses-requests': {
      summary: '发往此 Ingress 的请求会得到 503，因为它的某个注解或后端无法使用。',
      nextStep: '请修正事件中指出的注解或后端。',
    },
    'ingress-class-missing': {
      summary: 'IngressClass“{name}”不存在，因此没有控制器处理此 Ingress。',
      nextStep: '请安装其控制器，或使用已有的类。',
    },
    'default-ingress-class-missing': {
      summary: 'Ingress 未指定类，且集群没有默认类。',
      nextStep: '请设置 ingressClassName，或安装 Ingress 控制器。',
    },
    'route-conflict': {
      summary: 'Ingress {other} 已将 {route} 路由到另一个后端。',
      nextStep: '请删除两条规则之一，或更改其主机或路径。',
    },
    'host-shared': {
      summary: '另一个命名空间的 Ingress 也服务同一主机，可能会收到其请求。',
      nextStep: '如非有意为之，请删除其中之一。管理员可以为某个团队保留域名。',
    },
    'backend-protocol-wrong': {
      summary: 'Ingress 向 Service“{name}”发送 {used}，但其 Pod 使用 {needed}。',
      nextStep: '请将注解 nginx.ingress.kubernetes.io/backend-protocol 设为 {needed}，或使用其他端口。',
    },
    'host-rejected': {
      summary: '容器“{container}”拒绝主机 {host} 的请求。',
      nextStep: '请将 {host} 加入程序允许的主机或服务器名称。',
    },
    'rewrite-drops-path': {
      summary: 'rewrite-target 把每个路径都替换为 {target}，因此路径的其余部分会丢失。',
      nextStep: '请捕获其余部分，例如路径 /shop/(.*) 配合 rewrite-target /$1，或删除该注解。',
    },
    'redirect-loop': {
      summary: '{host} 的重定向形成了循环。',
      nextStep: '如果 TLS 在入口处终止，请让程序信任 X-Forwarded-Proto，或关闭其 HTTPS 重定向。否则请检查重写规则。',
    },
    'host-leads-elsewhere': {
      summary: '位于 {address} 的入口可以提供该 URL，但对 {host} 的请求失败。',
      nextStep: '请将 {host} 的 DNS 记录指向 {address}，或检查其前面的负载均衡器。',
    },
    'dns-record-missing': {
      summary: '{host} 在 DNS 中没有 {type} 记录。',
      nextStep: '请在 DNS 服务商处创建记录：名称 {host}，类型 {type}，值 {wanted}。',
    },
    'dns-record-wrong': {
      summary: '{host} 的 {type} 记录为 {found}，但集群位于 {wanted}。',
      nextStep: '请在 DNS 服务商处将 {host} 的 {type} 记录设为 {wanted}。如果前面有 CDN，请让它转发到该地址。',
    },
    'dns-record-stray': {
      summary: '{host} 还有一条值为 {found} 的 {type} 记录，本机在该地址上找不到此站点。',
      nextStep: '除非该地址属于某台服务器，否则请删除这条记录。访问者和 CA 可能会优先使用它。',
    },
    'page-asset-fails': {
      summary: '页面可以加载，但其脚本或样式表 {path} 无法加载。',
      nextStep: '请将应用的基础路径设为页面的路径，或将 {path} 路由到有该文件的服务器。',
    },
    'path-not-rewritten': {
      summary: 'Service“{name}”收到带有前缀 {path} 的请求，并全部以 404 响应。',
      nextStep: '请通过重写（rewrite-target 或 URLRewrite 过滤器）去掉该前缀，或让程序在 {path} 下提供服务。',
    },
    'certificate-order-failed': {
      summary: '通过 ACME 为 Secret“{name}”申请证书失败。',
      nextStep: '请排除事件中指出的原因，之后会自动重新申请。',
    },
    'tls-secret-unnamed': {
      summary: 'TLS 条目未指定 Secret，因此其主机使用自签名证书。',
      nextStep: '请添加 secretName。启用 ACME 时，该 Secret 无需事先存在。',
    },
    'tls-secret-missing': {
      summary: 'TLS Secret“{name}”不存在。',
      nextStep: '请在命名空间 {namespace} 中将其创建为 tls 类型的 Secret，或检查其颁发者。',
    },
    'certificate-invalid': {
      summary: 'Secret“{name}”的 tls.crt 中没有有效证书。',
      nextStep: '请使用 PEM 文件将其重新创建为 tls 类型的 Secret。',
    },
    'certificate-expired': {
      summary: 'Secret“{name}”中的证书已于 {date} 过期。',
      nextStep: '请续期证书并更新 Secret。',
    },
    'certificate-wrong-host': {
      summary: 'Secret“{name}”中的证书对 {host} 无效，仅适用于：{hosts}。',
      nextStep: '请签发主体备用名称中包含该主机的证书。',
    },
    'gateway-missing': {
      summary: 'parentRefs 中的 Gateway“{name}”在命名空间 {namespace} 中不存在。',
      nextStep: '请更正 parentRefs 中的名称或命名空间。',
    },
    'gateway-class-missing': {
      summary: 'GatewayClass“{name}”不存在，因此没有控制器处理此 Gateway。',
      nextStep: '请安装其控制器，或使用已有的 GatewayClass。',
    },
    'route-not-accepted': {
      summary: 'Gateway“{name}”不接受此路由（{reason}）。',
      nextStep: '请将 sectionName 和 hostnames 与 Gateway 的监听器对照，并检查其 allowedRoutes。',
    },
    'reference-not-permitted': {
      summary: '路由引用了另一个命名空间，但没有 ReferenceGrant。',
      nextStep: '请在后端所在的命名空间中创建 ReferenceGrant。',
    },
    'role-missing': {
      summary: 'roleRef 中的 {kind}“{name}”不存在，因此该绑定不授予任何权限。',
      nextStep: '请创建该角色，或用正确的名称和类型重新创建绑定。',
    },
    'subject-missing': {
      summary: '绑定引用的 ServiceAccount“{name}”在命名空间 {namespace} 中不存在。',
      nextStep: '请更正主体的名称或命名空间。',
    },
    'subject-wrong-namespace': {
      summary: 'RBAC 拒绝了 {user} 的请求：{binding} 指定的是命名空间 {named} 中的同名 ServiceAccount。',
      nextStep: '请为该绑定添加命名空间为 {namespace} 的主体。',
    },
    'service-account-unused': {
      summary:
        'Pod 以 ServiceAccount“default”运行，它无权对 {resource} 执行 {verb}。ServiceAccount“{name}”有此权限，但没有 Pod 使用它。',
      nextStep: '请在 Pod 规约中设置 serviceAccountName: {name}。',
    },
    'api-access-denied': {
      summary: 'RBAC 禁止 {user} 对 {resource} 执行 {verb}。',
      nextStep: '请通过 Role 和 RoleBinding 授予该操作，并检查 serviceAccountName。',
    },
    'token-not-mounted': {
      summary: '容器“{container}”需要其 ServiceAccount 的令牌，但该令牌未挂载。',
      nextStep: '请在 Pod 上设置 automountServiceAccountToken: true。',
    },
    'runs-as-root': {
      summary: '容器“{container}”设置了 runAsNonRoot，但其用户是 root 或不是数字。',
      nextStep: '请将 securityContext.runAsUser 设为非 0 的数字。',
    },
    'refuses-root': {
      summary: '容器“{container}”中的程序拒绝以 root 身份运行。',
      nextStep: '请将 securityContext.runAsUser 设为该程序的用户，并为其卷设置 fsGroup。',
    },
    'capability-dropped': {
      summary: '容器“{container}”需要切换用户或更改文件所有者，但相应的 capabilities 已被移除。',
      nextStep: '请添加 CHOWN、SETUID 和 SETGID，或从一开始就以其非特权用户运行。',
    },
    'script-split': {
      summary: '容器“{container}”的 shell 只执行 -c 之后的第一个参数，其余参数被忽略。',
      nextStep: '请把整个脚本写在一个列表项中。',
    },
    'command-not-found': {
      summary: '在镜像中找不到容器“{container}”的命令。',
      nextStep: '请更正 command 和 args。每个参数应是单独的列表项；Shell 语法需要 sh -c。',
    },
    'command-not-executable': {
      summary: '容器“{container}”的命令不可执行。',
      nextStep: '请为该文件添加执行权限。对于来自 ConfigMap 的脚本，请设置 defaultMode: 0755。',
    },
    'out-of-memory': {
      summary: '容器“{container}”超出了 {limit} 的内存限制，已因内存不足被终止。',
      nextStep: '请提高 resources.limits.memory，或减少程序的内存用量。',
    },
    'child-out-of-memory': {
      summary: '容器“{container}”仍在运行，但其部分进程因内存不足被终止。其内存限制为 {limit}。',
      nextStep: '请提高 resources.limits.memory，或减少工作进程数。',
    },
    'node-out-of-memory': {
      summary: '容器“{container}”没有内存限制，在节点内存耗尽时被终止。',
      nextStep: '请设置能覆盖其实际用量的内存请求。',
    },
    'memory-unit-wrong': {
      summary: '容器“{container}”只有 {amount} 内存，不足以启动。后缀 m 表示千分之一字节。',
      nextStep: '请使用后缀 Mi 或 Gi。',
    },
    'heap-exhausted': {
      summary: '容器“{container}”崩溃：其运行时的堆已满。',
      nextStep: '请调大堆（-Xmx、--max-old-space-size）并相应调大内存限制，或排查内存泄漏。',
    },
    'sub-path-missing': {
      summary: '卷“{volume}”中没有文件“{subPath}”（subPath），因此 {path} 是一个空目录。',
      nextStep: '请将 subPath 设为 ConfigMap 或 Secret 中的一个键。',
    },
    'mounted-as-directory': {
      summary: '卷“{volume}”以目录形式挂载在 {path}，但程序需要的是文件。',
      nextStep: '请添加 subPath 并指定该文件的键，或把卷挂载到上级目录。',
    },
    'file-not-in-volume': {
      summary: '容器“{container}”需要 {path}，但卷“{volume}”覆盖了 {mountPath}，且其中没有该文件。',
      nextStep: '挂载会遮盖镜像中的文件。请用 subPath 挂载单个文件，或将该文件加入卷中。',
    },
    'script-line-endings': {
      summary: '容器“{container}”无法运行 {path}：该脚本使用 Windows 换行符（CRLF）。',
      nextStep: '请用 dos2unix 转换，然后重新创建其 ConfigMap。',
    },
    'interpreter-missing': {
      summary: '容器“{container}”的命令存在，但其解释器或动态链接器不存在。',
      nextStep:
        '如果是脚本，请检查其 #! 行，并确认没有 Windows 换行符。如果是二进制文件，请静态链接，或使用带有其所需 C 库的基础镜像。',
    },
    'service-link-conflict': {
      summary: '容器“{container}”崩溃：Service“{service}”将变量 {variable} 设为 URL，而不是数字。',
      nextStep: '请在 Pod 上设置 enableServiceLinks: false，或在 env 中设置 {variable}。',
    },
    'secret-line-break': {
      summary: '容器“{container}”登录失败，且 Secret“{name}”的键“{key}”以换行符结尾。',
      nextStep: '请用 echo -n 编码该值，或使用 stringData，然后重启 Pod。',
    },
    'read-only-filesystem': {
      summary: '容器“{container}”向只读文件系统写入。',
      nextStep:
        '使用 readOnlyRootFilesystem 时，请在写入位置挂载 emptyDir。要修改 ConfigMap 或 Secret 的文件，请先将其复制到 emptyDir。',
    },
    'volume-permission-denied': {
      summary: '容器“{container}”的用户无权访问 {path} 处的卷。',
      nextStep: '请为 Pod 设置 securityContext.fsGroup，或更改文件的所有者或权限。',
    },
    'file-permission-denied': {
      summary: '容器“{container}”崩溃：其用户的权限不足。',
      nextStep: '请以镜像预期的用户运行，或在其写入的位置挂载 emptyDir。',
    },
    'privileged-port': {
      summary: '容器“{container}”崩溃：它无权监听 1024 以下的端口。',
      nextStep: '请监听更高的端口，并将 Service 的 targetPort 设为该端口。',
    },
    'socket-file-exists': {
      summary: '容器“{container}”无法监听：其 Unix 套接字文件已存在。',
      nextStep: '请在程序启动前删除该文件。容器重启时，卷（包括 emptyDir）会保留它。',
    },
    'port-in-use': {
      summary: '容器“{container}”无法监听：其端口已被占用。',
      nextStep: '同一 Pod 中的容器共用端口。请为每个容器分配不同的端口。',
    },
    'variable-missing': { summary: '容器“{container}”需要环境变量 {name}。', nextStep: '请将其添加到 env。' },
    'host-unknown': {
      summary: '容器“{container}”需要主机“{host}”，但没有同名的 Service。',
      nextStep: '请创建该 Service，或更正地址。其他命名空间中的 Service 写作 <name>.<namespace>。',
    },
    'variable-unexpanded': {
      summary: '容器“{container}”收到的是文本 {reference}，而不是该变量的值。',
      nextStep: 'Kubernetes 只展开 $(NAME)，且该变量必须已在 env 中更靠前的位置定义。',
    },
    'variable-invalid': {
      summary: '容器“{container}”不接受环境变量 {name} 的值。',
      nextStep: '请按日志的提示更正该值。',
    },
    'arguments-invalid': {
      summary: '容器“{container}”中的程序不接受其参数。',
      nextStep: '请更正 command 和 args。每个参数是单独的列表项，args 会取代镜像的 CMD。',
    },
    'configuration-invalid': {
      summary: '容器“{container}”中的程序不接受其配置。',
      nextStep: '请更正日志指出的那一行（通常在 ConfigMap 中），然后重启 Pod。',
    },
    'module-missing': {
      summary: '容器“{container}”需要的模块或库不在其镜像中。',
      nextStep: '请将其加入镜像或更正代码中的名称，并检查是否有卷遮盖了它。',
    },
    'disk-full': {
      summary: '容器“{container}”无法写入：其卷或磁盘已满。',
      nextStep: '请扩大存储声明或 emptyDir 的 sizeLimit，或删除文件。',
    },
    'data-directory-not-empty': {
      summary: '容器“{container}”无法初始化数据目录：该目录不为空。',
      nextStep: '请使用卷的子目录：设置 subPath，PostgreSQL 可设置 PGDATA。',
    },
    'data-directory-owner': {
      summary: '容器“{container}”不接受其数据目录的所有者或权限。',
      nextStep:
        '请让程序在卷中创建子目录，并以数据所有者的身份运行。如果 Pod 设置了 fsGroup，请设置 fsGroupChangePolicy: OnRootMismatch，并用 chmod 修正权限。',
    },
    'data-version-mismatch': {
      summary: '容器“{container}”无法读取由其他版本写入的数据。',
      nextStep: '请换回之前的镜像，并迁移数据。',
    },
    'data-directory-locked': {
      summary: '容器“{container}”无法锁定其数据：另一个进程正在使用。',
      nextStep: '请使用单副本和 Recreate 策略，或使用每个 Pod 各有存储声明的 StatefulSet。',
    },
    'login-refused': {
      summary: '容器“{container}”无法登录：服务器拒绝了其用户名或密码。',
      nextStep: '请让客户端和服务器使用相同的凭据。数据库会保留初始化其卷时的密码。',
    },
    'writes-to-replica': {
      summary: '容器“{container}”向数据库的只读副本写入。',
      nextStep: '请使用选择器只匹配主节点的 Service。',
    },
    'database-missing': {
      summary: '容器“{container}”请求的数据库不存在。',
      nextStep: '请更正数据库名称，或创建该数据库。',
    },
    'server-untrusted': {
      summary: '容器“{container}”不信任服务器的证书。',
      nextStep: '请挂载该服务器的 CA，并使用其证书中包含的主机名。',
    },
    'protocol-mismatch': {
      summary: '容器“{container}”与服务器在是否使用 TLS 上不一致。',
      nextStep: '请更正地址中的协议、端口或 sslmode。',
    },
    'file-missing': {
      summary: '容器“{container}”需要 {path}，但它不存在。',
      nextStep: '请更正路径、将该文件加入镜像，或在该路径挂载包含该文件的卷。',
    },
    'pod-address-stale': {
      summary: '容器“{container}”连接到 {address}，这可能是一个已被替换的 Pod 的地址。',
      nextStep: '请连接到有集群 IP 的 Service，或让程序重新解析该名称。',
    },
    'connects-to-localhost': {
      summary: '容器“{container}”连接 {address}，但其 Pod 中没有程序监听该地址。',
      nextStep: '请用 Service 的名称代替 localhost。',
    },
    'listens-on-localhost': {
      summary: '容器“{container}”仅监听 {address}，探针和 Service 无法访问。',
      nextStep: '请让它监听 0.0.0.0。',
    },
    'pre-start-failed': {
      summary: '服务 {service} 未启动，因为其钩子 {container} 以退出码 {exitCode} 退出。',
      nextStep: '请修正该钩子，然后重新启动项目。',
    },
    'post-start-failed': {
      summary: '服务正在运行，但其 post_start 钩子已失败。',
      nextStep: '请修正该钩子。服务重启时它会再次运行。',
    },
    'hook-fails': {
      summary: '容器“{container}”的 postStart 钩子失败，因此容器被终止。',
      nextStep: '请更正或删除 lifecycle.postStart。',
    },
    'probe-port-name-unknown': {
      summary: '容器“{container}”的 {probe} 使用了容器未声明的端口名称“{port}”。',
      nextStep: '请用该名称命名容器端口，或改用端口号。',
    },
    'probe-host-rejected': {
      summary: '容器“{container}”的 {probe} 失败：程序拒绝其 Host 头（默认为 Pod 的地址）。',
      nextStep: '请在探针的 httpHeaders 中加入允许的 Host。',
    },
    'probe-unauthenticated': {
      summary: '容器“{container}”的 {probe} 失败：其命令没有发送密码，或密码错误。',
      nextStep: '请为该命令提供凭据。如果凭据位于来自 Secret 的变量中，请通过 sh -c 运行。',
    },
    'probe-wrong-port': {
      summary: '容器“{container}”的 {probe} 在端口 {port} 上失败；容器使用的是 {declared}。',
      nextStep: '请探测容器监听的端口。',
    },
    'probe-wrong-protocol': {
      summary: '{probe} 连接 TCP 端口 {port}，但容器“{container}”在该端口只监听 UDP。',
      nextStep: '探针不能使用 UDP。请探测程序的某个 TCP 端口，或使用 exec 探针。',
    },
    'probe-wrong-path': {
      summary: '容器“{container}”的 {probe} 失败：{path} 返回状态码 {status}。',
      nextStep: '请探测存在且无需认证的路径。',
    },
    'probe-wrong-scheme': {
      summary: '容器“{container}”的 {probe} 失败：混淆了 HTTP 和 HTTPS。',
      nextStep: '请将 httpGet.scheme 设为该端口使用的协议。',
    },
    'probe-command-missing': {
      summary: '容器“{container}”的 {probe} 失败：镜像中没有其命令。',
      nextStep: '请使用镜像中存在的命令，或改用 httpGet 或 tcpSocket 探针。',
    },
    'probe-times-out': {
      summary: '容器“{container}”的 {probe} 失败：{seconds} 秒后超时。',
      nextStep: '请提高 timeoutSeconds；如果容器被限流，请提高 CPU 限制。',
    },
    'liveness-probe-fails': {
      summary: '容器“{container}”因存活探针失败而被重启。',
      nextStep: '请检查 livenessProbe 的端口和路径。如果程序启动较慢，请添加 startupProbe。',
    },
    'startup-probe-fails': {
      summary: '容器“{container}”因启动探针未在 {seconds} 秒内成功而被重启。',
      nextStep: '请检查 startupProbe 的端口和路径，或提高其 failureThreshold。',
    },
    'container-cannot-start': { summary: '容器“{container}”无法启动。', nextStep: '请更正证据指出的问题。' },
    'sandbox-fails': {
      summary: '节点无法创建 Pod 的沙箱或网络。',
      nextStep: '请检查节点 {node} 上的网络插件和容器运行时。',
    },
    'program-crashed': {
      summary: '容器“{container}”中的程序已崩溃，但容器仍在运行。',
      nextStep: '请修正其日志指出的问题。',
    },
    'container-interrupted': {
      summary: '容器“{container}”随其机器或运行时一起终止，例如因为断电。',
      nextStep: '如果它没有自行重新启动，请检查它未完成的工作，然后再次运行它。',
    },
    'container-crashes': {
      summary: '容器“{container}”崩溃，退出码为 {exitCode}。',
      nextStep: '请解决其日志指出的问题。',
    },
    'init-container-fails': {
      summary: 'Init 容器“{container}”失败，退出码为 {exitCode}，因此 Pod 无法启动。',
      nextStep: '请解决其日志指出的问题。',
    },
    'container-exits': {
      summary: '容器“{container}”以退出码 0 结束，并被反复重启。',
      nextStep: '请让其进程保持在前台运行。对于会结束的任务，请使用 Job。',
    },
    'container-ended': {
      summary: '容器“{container}”已以退出码 0 结束，其重启策略不会再次启动它。',
      nextStep: '如果它是服务器，请重新启动它，并让其进程保持在前台运行。如果它本应结束，请设置 restart: "no"。',
    },
    'claim-not-mounted': {
      summary: '没有容器挂载持久卷“{volume}”，因此其中不会保存任何数据。',
      nextStep: '请先从容器中复制出数据，再将该卷添加到 volumeMounts。',
    },
    'table-missing': {
      summary: '容器“{container}”使用的表在其数据库中不存在。',
      nextStep:
        '如果数据库迁移由此容器执行，请修正失败的那个迁移。否则请检查迁移是否已执行，以及数据库是否把数据保存在持久卷上。',
    },
    'readiness-probe-fails': {
      summary: '容器“{container}”正在运行，但就绪探针失败，因此不会收到请求。',
      nextStep: '请检查 readinessProbe 请求或运行的内容，以及日志。',
    },
    'host-unresolved': {
      summary: '容器“{container}”无法解析主机“{host}”。',
      nextStep: '请检查该名称，再检查 dnsPolicy、dnsConfig 和集群的 DNS 服务器。',
    },
    'connection-fails': {
      summary: '容器“{container}”无法连接 {address}。',
      nextStep: '请检查该地址，以及服务器是否在 0.0.0.0 的该端口上监听。',
    },
    'connection-hangs': {
      summary: '容器“{container}”尝试连接 {address}，但没有得到应答。',
      nextStep: '请检查地址是否正确、其主机是否在运行。防火墙或你无权读取的 NetworkPolicy 可能丢弃了数据包。',
    },
    'request-fails': {
      summary: '容器“{container}”已就绪，但直接发给它的请求失败。',
      nextStep: '问题在程序或其设置中，而不在路由中。请查看响应和日志。',
    },
    'path-not-served': {
      summary: '容器“{container}”本身对 {path} 返回状态 404。',
      nextStep: '请检查程序的基础路径和文件，以及路由是否指向正确的 Service。',
    },
    'url-unreachable': {
      summary: '本机无法连接到 {host}。',
      nextStep: '请检查入口控制器是否在运行并使用该端口，以及防火墙是否将其拦截。',
    },
    'url-fails-sometimes': {
      summary: '对 {host} 的请求返回服务器错误，但在 Ingress 的地址上成功。',
      nextStep: '请再试一次。如果结果不同，则是多个 Pod 中的某一个出错；否则请检查 DNS 记录和负载均衡器。',
    },
    'route-fails': {
      summary: 'Pod 可以处理该请求，但 {host} 的入口不能。',
      nextStep: '请检查路由的注解、事件和 TLS 设置，以及入口与 Pod 之间的 NetworkPolicy。',
    },
    'url-fails': {
      summary: '对 {host} 的请求失败，且无法在 Pod 上重复该请求。',
      nextStep: '请检查路由的重写规则和后端协议，以及其 Pod 的日志。',
    },
    'awaited-job-missing': {
      summary: '初始化容器“{container}”在等待 Job {name}，但该 Job 不存在。',
      nextStep: '请创建该 Job。使用 --wait 时，Helm 仅在 Pod 就绪后才运行 post-install 钩子。',
    },
    'init-container-stuck': {
      summary: 'Init 容器“{container}”一直未结束，因此 Pod 无法启动。',
      nextStep: '请在其日志中查看它在等待什么。',
    },
    'readiness-gate-unmet': {
      summary: 'Pod 因就绪门控 {gate} 而未就绪。',
      nextStep: '请检查负责设置该状况的控制器，或移除该门控。',
    },
    'storage-limit-exceeded': {
      summary: 'Pod 已被驱逐：超出了临时存储的限制。',
      nextStep: '请提高 ephemeral-storage 限制或 emptyDir 的 sizeLimit，或改为写入持久卷。',
    },
    'pod-fills-disk': {
      summary: 'Pod 正在等待，因为它所替换的 Pod 占满了节点的磁盘。',
      nextStep: '请减少写入，或为其提供足够大的 PVC。',
    },
    'pod-evicted': {
      summary: 'Pod 因所在节点资源不足而被驱逐。',
      nextStep: '请设置能覆盖 Pod 实际用量的请求，并删除被驱逐的 Pod。',
    },
    'pod-failed': { summary: 'Pod 已失败：{reason}。', nextStep: '请更正证据指出的问题，并重新创建 Pod。' },
    'pod-stuck': {
      summary: 'Pod 已调度，但其容器没有启动。',
      nextStep: '请检查 Pod 的事件和节点 {node} 上的 kubelet。',
    },
    'autoscaler-target-missing': {
      summary: '自动扩缩器的目标 {kind}“{name}”不存在。',
      nextStep: '请更正 scaleTargetRef。',
    },
    'autoscaler-without-requests': {
      summary: '自动扩缩器无法计算利用率：容器“{container}”没有 {resource} 请求。',
      nextStep: '请为 {workload} 的每个容器设置 resources.requests.{resource}。',
    },
    'autoscaler-conflict': {
      summary: '自动扩缩器“{other}”也在扩缩同一个工作负载。',
      nextStep: '请将所有指标放入一个自动扩缩器，并删除另一个。',
    },
    'autoscaler-without-metrics': {
      summary: '自动扩缩器获取不到指标，因此不会扩缩。',
      nextStep: '请检查指标名称，以及 metrics-server 或指标适配器是否在运行。',
    },
    'own-api-unavailable': {
      summary: 'Nestor 的此 API 不可用，因为提供它的进程没有响应。',
      nextStep: '该进程恢复运行后，它会自行恢复。请先解决机器和组件的问题。',
    },
    'api-service-unavailable': {
      summary: '聚合 API 不可用，这也会阻止命名空间的删除。',
      nextStep: '请修复其 Service 和 Pod。如果相应软件已卸载，请删除该 APIService。',
    },
    'job-deadline-exceeded': {
      summary: 'Job 在达到 {seconds} 秒的 activeDeadlineSeconds 后被停止。',
      nextStep: '请查明 Job 缓慢的原因，或延长期限（在 Compose 文件中为 x-nestor.max_duration）。',
    },
    'job-failed': {
      summary: 'Job 已失败：{reason}。',
      nextStep: '请重新运行，并查看其 Pod 的日志。只有 restartPolicy: Never 会保留失败的 Pod。',
    },
    'job-sidecar-running': {
      summary: 'Job 无法结束：其工作已完成，但容器“{container}”仍在运行。',
      nextStep: '请把该容器移到 initContainers，并设置 restartPolicy: Always。',
    },
    'cronjob-blocked': {
      summary: 'CronJob 跳过了运行：Job“{job}”尚未结束，且 concurrencyPolicy 为 Forbid。',
      nextStep:
        '请查明该 Job 为何挂起并删除它。要限制运行时长，可设置 activeDeadlineSeconds，或在 Compose 文件中设置 x-nestor.max_duration。',
    },
    'rollout-paused': {
      summary: 'Deployment 已暂停，因此其更改不会发布。',
      nextStep: '请在修改完成后继续上线。',
    },
    'statefulset-rollout-blocked': {
      summary: 'StatefulSet 已有新模板，但仍在等待旧模板的故障 Pod“{pod}”。',
      nextStep: '请删除该 Pod。StatefulSet 会用新模板重新创建它。',
    },
    'statefulset-pod-stranded': {
      summary: 'StatefulSet 不会替换 Pod“{pod}”，因为失联的节点 {node} 可能仍在运行它。',
      nextStep: '请启动该机器，或确认它已关机。',
    },
    'rollout-stuck': {
      summary: '发布已超过其进度期限。',
      nextStep: '请检查其 Pod，或回退。',
    },
    'resource-not-ready': {
      summary: '该 {kind} 的控制器报告它尚未就绪。',
      nextStep: '请查看其状态、事件及其控制器的日志。',
    },
    'budget-blocks-drain': {
      summary: 'PodDisruptionBudget 不允许任何驱逐，因此无法排空节点 {node}。',
      nextStep: '请增加副本、降低 minAvailable 或提高 maxUnavailable。',
    },
    'claim-still-used': {
      summary: '申领正在删除，但 Pod“{pod}”仍在使用它。',
      nextStep: '请删除该 Pod，或缩容其工作负载。',
    },
    'finalizer-stuck': {
      summary: '删除操作正在等待终结器 {finalizers}。',
      nextStep:
        '请启动处理它的控制器。如果该控制器已不复存在，请将其从 metadata.finalizers 中移除，这会跳过其清理工作。',
    },
    'namespace-stuck': {
      summary: '命名空间一直处于 Terminating 状态，因为其内容无法删除。',
      nextStep: '请解决证据中提到的终结器或不可用的 API。',
    },
    'pod-not-deleted': {
      summary: 'Pod 在宽限期结束后仍然存在。',
      nextStep: '请检查节点 {node} 上的 kubelet 和容器运行时。',
    },
    'replicas-share-machine': {
      summary: '全部 {count} 个副本都在 {node} 上运行，该机器一旦故障，它们将全部停止。',
      nextStep: '请将部分副本替换为其他机器上的 Pod。',
    },
  },
};
