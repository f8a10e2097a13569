/** The Chinese texts of the problems of the cluster itself, in the order of the English ones. */
export const chineseClusterProblems = {
  'api-unavailable': {
    summary: 'API 没有响应，因此节点、卷和工作负载的状态未知。',
    nextStep: '请检查 API 服务器。',
  },
  'component-down': {
    summary: '该组件已停止或无响应。它管理的对象不会变化，其状态可能已过时。',
    nextStep: '请重新启动它；如果无法保持运行，请查看其日志。',
  },
  'optional-service-down': {
    summary: '该服务已停止或无响应。工作负载不受影响，但仪表板或日志搜索无法使用。',
    nextStep: '请重新启动它；如果它无法保持运行，请查看其日志。',
  },
  'component-failing': {
    summary: '集群的某个组件报告了故障。',
    nextStep: '请解决错误信息指出的问题。详情见集群日志。',
  },
  'component-writes-refused': {
    summary: 'API 拒绝了某个组件的写入，该组件会持续重试。',
    nextStep: '请更正或移除拒绝该写入的 Webhook、策略或配额。',
  },
  'gateway-down': {
    summary: '该 API 服务器没有响应。{total} 个中有 {responding} 个正常。',
    nextStep: '请重新启动它；如果无法保持运行，请查看其日志。',
  },
  'broker-down': {
    summary: '该 NATS 代理没有响应。{total} 个中有 {responding} 个正常，集群至少需要一个。',
    nextStep: '请重新启动它；如果无法保持运行，请查看其日志。',
  },
  'local-store-member-down': {
    summary: '该存储成员没有响应。{total} 个中有 {responding} 个正常，API 需要多数成员。',
    nextStep:
      '已退出的成员会自行重启。如果它无响应，请停止集群后再启动；Pod 会继续运行。如果其日志 {logFile} 显示另一个进程正在使用该存储，请终止那个进程。',
  },
  'store-member-down': {
    summary: '该存储成员没有响应。{total} 个中有 {responding} 个正常，API 需要多数成员。',
    nextStep: '请重新启动它；如果无法保持运行，请查看其日志。',
  },
  'store-majority-lost': {
    summary: '存储已失去多数成员，因此 API 不可用：{total} 个成员中有 {responding} 个响应。',
    nextStep: '如有可能，请恢复已停机的服务器。',
  },
  'store-no-leader': {
    summary: '存储没有领导者，因此 API 不可用：{total} 个成员中有 {responding} 个响应。',
    nextStep: '请检查各成员是否在运行，以及彼此是否连通。',
  },
  'store-full': {
    summary: '存储已达到配额，拒绝写入。',
    nextStep:
      '请调高其设置 STORE_QUOTA_BYTES。存储也保存在内存中，因此会需要更多内存。删除对象并在其历史压缩后，问题也会消失。',
  },
  'store-nearly-full': {
    summary: '存储已用 {size}，达到配额 {quota} 后将拒绝写入。',
    nextStep: '请删除不再需要的对象，或调高配额。',
  },
  'store-damaged': {
    summary: '该服务器上的存储副本已损坏。',
    nextStep: '请检查其磁盘并替换该副本。损坏的文件会被保留。',
  },
  'store-member-failing': {
    summary: '该服务器的存储成员报告了错误。',
    nextStep: '如果磁盘已满，请释放空间。',
  },
  'store-members-unknown': {
    summary: '无法列出存储的成员。',
    nextStep: '请检查每个成员。',
  },
  'server-unreachable': {
    summary: '该服务器没有响应，因此其状态未知。',
    nextStep:
      '如果该机器已关机或断网，请先恢复；否则请重新启动该服务器。如果其地址已变更，请参阅运维手册中的“A server has a new address”。',
  },
  'server-restarting': {
    summary: '该服务器没有响应，此时升级或设置变更正在重启各服务器。',
    nextStep: '请等待。如果该服务器未恢复，该命令会失败。',
  },
  'process-starting': {
    summary: '进程 {process} 正在启动。',
    nextStep: '请等待。如果两分钟内仍未就绪，它将被视为故障。',
  },
  'process-not-ready': {
    summary: '进程 {process} 未就绪。',
    nextStep: '如果它退出或无响应，服务器会重新启动它。若仍无效，请解决其日志指出的问题。',
  },
  'service-not-starting': {
    summary: '服务 {process} 无法启动。',
    nextStep: '请解决错误信息指出的问题，然后重启服务器。',
  },
  'server-stood-down': {
    summary: '该服务器已退出服务，因为集群已于 {time} 在 {recoveredOn} 上恢复。',
    nextStep: '它可以带着自己的卷重新加入。',
  },
  'server-not-rejoined': {
    summary: '该原服务器在集群恢复后尚未重新加入。',
    nextStep: '如果该机器已关机，请先开机。它可以带着自己的卷重新加入。',
  },
  'server-removed': {
    summary: '该服务器已被移出集群，并已停止其进程。',
    nextStep: '请让它重新加入，或停用该机器。',
  },
  'server-diverged': {
    summary: '该服务器曾被单独恢复，因此现在有两个集群。',
    nextStep: '请决定以哪一方的对象变更为准。双方的卷都会被保留。',
  },
  'server-too-old': {
    summary: '该原服务器仍在运行，因为其版本过旧，无法在集群恢复后自动退出。',
    nextStep: '请在其上安装当前版本。之后它会退出服务，并可重新加入。',
  },
  'server-not-voting': {
    summary: '该服务器的存储成员尚无投票权。',
    nextStep: '请等待它复制存储。这需要其他服务器中的多数在线。',
  },
  'join-unfinished': {
    summary: '该机器尚未完成加入。',
    nextStep: '请等待，或在该机器上重新加入。持续无响应的机器会在一分钟后被移除。',
  },
  'restore-interrupted': {
    summary: '{backup} 的恢复仍在进行，或已被中断。',
    nextStep: '如果其命令已经结束，请再次运行。它不会重新读取备份。',
  },
  'restore-unfinished': {
    summary: '恢复尚未完成：集群正在等待 {machines}，卷位于这些机器上的 Pod 也在等待。',
    nextStep: '请以这些名称加入空机器，或在没有它们的情况下继续。',
  },
  'take-over-interrupted': {
    summary: '对 {machines} 的接管仍在进行，或已被中断。',
    nextStep: '如果其命令已经结束，请再次运行。在其完成之前，请勿以这些名称加入机器。',
  },
  'machine-awaited': {
    summary: '该机器在恢复之前是服务器，目前还没有机器接替它。',
    nextStep: '请使用 --node-name {machine} 加入一台空机器，它将获得属于该名称的已恢复卷。',
  },
  'worker-unreachable': {
    summary: '该工作节点在 {address} 上没有响应，因此日志和 exec 不可用。',
    nextStep: '请检查它是否在运行，以及其 10250 端口是否开放，或它是否以 --behind-nat 加入。',
  },
  'clock-differs': {
    summary: '与 {reference} 相比，该服务器的时钟相差 {seconds} 秒。',
    nextStep: '请在所有服务器上开启时间同步（NTP）。',
  },
  'versions-differ': {
    summary: '各机器运行的版本不同：{versions}。',
    nextStep: '请先在所有机器上安装其中最新的版本。',
  },
  'server-certificate-expiring': {
    summary: '证书 {certificate} 将于 {time} 到期，且尚未续期。',
    nextStep: '请解决妨碍服务器续期的问题。',
  },
  'server-certificates-not-renewed': {
    summary: '该服务器无法续期其证书。',
    nextStep: '请解决错误信息指出的问题。服务器每小时重试一次。',
  },
  'firewall-not-loaded': {
    summary: '防火墙已丢失或无法更新。',
    nextStep: '服务器每隔几秒会尝试加载一次。若持续失败，请解决错误信息指出的问题。',
  },
  'manual-firewall-gone': {
    summary: '手动加载的防火墙已丢失。',
    nextStep: '请重新加载，或将 firewall 设为 false 以停用。',
  },
  'virtual-address-failing': {
    summary: '该服务器无法持有虚拟地址 {address}。',
    nextStep: '请解决错误信息指出的问题。在此期间其他服务器可以持有该地址。',
  },
  'dashboard-domain-failing': {
    summary: '无法更新仪表板域名的路由。',
    nextStep: '请解决错误信息指出的问题，或选择其他 dashboardDomain。',
  },
  'uploaded-image-missing': {
    summary: '该服务器缺少某个已上传镜像的副本。',
    nextStep: '请启动拥有该镜像的服务器、释放磁盘空间，或重新上传该镜像。',
  },
  'task-failing': {
    summary: '该服务器的周期任务 {task} 持续失败。',
    nextStep: '请解决错误信息指出的问题。服务器会自动重试。',
  },
  'check-failed': {
    summary: '{part} 的状态未知，因为对它的检查失败了。',
    nextStep: '请解决错误信息指出的问题。',
  },
  'older-server-reports': {
    summary: '该服务器运行较旧的版本，以文本形式报告了一个问题。',
    nextStep: '请按其消息操作。',
  },
  'workloads-unchecked': { summary: '工作负载的状态未知，因为诊断失败了。', nextStep: '请解决错误信息指出的问题。' },
  'workloads-share-machines': {
    summary: '所有副本都在同一台机器上：{workloads}。',
    nextStep: '该机器一旦故障，它们将全部停止。',
  },
  'settings-invalid': {
    summary: '该服务器的 cluster.yaml 无效，服务器将无法再次启动。',
    nextStep: '请在该机器上更正此文件。',
  },
  'settings-need-restart': {
    summary: 'cluster.yaml 中的更改需要重启才能生效：{keys}。',
    nextStep: '请逐台重启服务器。Pod 会继续运行。',
  },
  'rolling-restart-running': {
    summary: '{machine} 上的命令正在逐台升级集群或更改其设置。',
    nextStep: '请等待其完成。',
  },
  'settings-change-unfinished': {
    summary: '{machines} 上的设置变更尚未完成。',
    nextStep: '如果发起变更的命令已经结束，请重新执行它，或撤销变更。',
  },
  'settings-differ': {
    summary: 'cluster.yaml 中的 {key} 在各服务器之间不一致：{groups}。',
    nextStep: '请在每台服务器上设为相同的值。手动编辑过文件的服务器需要重启。',
  },
  'alerts-not-delivered': {
    summary: '{machine} 无法向 {key} 中的 URL 发送消息。',
    nextStep: '请启动接收端，或设置其他 URL。',
  },
  'backup-failed': {
    summary: '{machine} 在 {time} 的备份失败了。',
    nextStep: '如果错误信息指出了原因，请先解决。计划备份会在一小时内重试。',
  },
  'backup-repository-locked': {
    summary: '{machine} 上 {time} 的备份失败，因为 restic 仓库已被锁定。',
    nextStep: '故障机器留下的锁会在 30 分钟后过期。如果没有其他 restic 正在使用该仓库，现在即可移除该锁。',
  },
  'backup-repository-damaged': {
    summary: 'restic 仓库中有数据损坏或丢失。需要这些数据的备份无法完整恢复。',
    nextStep:
      '请改用新的仓库并进行一次备份。该备份会复制较早的备份，并用卷中仍有的数据修复它们。Nestor 不会删除旧仓库中的任何内容。',
  },
  'backup-incomplete': {
    summary: '最近一次备份（{time}）不完整。',
    nextStep: '请解决其错误信息指出的问题（如尚未解决），然后进行一次备份。',
  },
  'backup-on-own-disk': {
    summary: '最近一次备份与 {machine} 的数据位于同一块磁盘上，会随该磁盘一起丢失。',
    nextStep: '请将 backupLocation 设为存储桶、SFTP 服务器或网络磁盘，然后进行一次备份。',
  },
  'backup-overdue': {
    summary: '应于 {time} 进行的备份尚未执行。',
    nextStep: '请检查服务器当时是否在运行，以及是否有升级卡住。',
  },
  'volumes-not-backed-up': {
    summary: '{total} 个卷中有 {count} 个不在任何备份中，且未计划备份。',
    nextStep: '请安排备份。如果您以其他方式备份，请将 backupSchedule 设为 off。',
  },
  'store-backup-failed': {
    summary: '将存储备份到该服务器磁盘的操作失败了。',
    nextStep: '请解决错误信息指出的问题。',
  },
  'restored-volumes-not-received': {
    summary: '该服务器无法从 {holder} 接收其已恢复的卷。',
    nextStep: '请解决错误信息指出的问题。服务器会自动重试。',
  },
  'volume-being-compared': {
    summary: '该卷的对象来自集群恢复之前，正在与磁盘进行比对。',
    nextStep: '请等待几秒钟。',
  },
  'volume-primary-lost': {
    summary: '该卷在 {primary} 上不可用。{standby} 上的副本包含截至 {time} 的写入。',
    nextStep: '请让 {primary} 连同其磁盘恢复运行，这样不会丢失任何数据。',
  },
  'volume-only-snapshot-left': {
    summary: '该卷在 {primary} 上不可用，而 {holder} 上只有 {time} 的快照。',
    nextStep: '请让 {primary} 连同其磁盘恢复运行，这样不会丢失任何数据。',
  },
  'volume-no-copy-available': {
    summary: '没有任何就绪的机器拥有该卷的副本。',
    nextStep: '请恢复一台拥有副本的机器：{machines}。',
  },
  'volume-primary-failing': {
    summary: '{primary} 报告该卷出现错误。',
    nextStep: '如果超出了配额，请扩容该申领；否则请检查 {primary} 上存储池的可用空间和内核日志。',
  },
  'volume-seeding-failing': {
    summary: '{primary} 无法将初始数据复制到该卷。',
    nextStep: '如果数据放不下，请扩容该申领。如果卷的数据源已不存在，其数据只能从备份恢复。',
  },
  'volume-full': {
    summary: '该卷已满。',
    nextStep: '请删除文件，或扩容该卷申领。在 Compose 项目中，请调大该卷的 x-nestor.size。',
  },
  'volume-writes-lost': {
    summary: '该卷已故障转移，缺少 {machine} 在 {time} 之后接受的写入。',
    nextStep: '请让 {machine} 连同其磁盘恢复运行，这些写入将保存在快照中。',
  },
  'volume-writes-kept': {
    summary:
      '{holder} 另行保留了该卷缺少的写入，它们发生在该卷离开此服务器之前。其快照创建于 {time}。此类快照共 {count} 个。',
    nextStep: '请决定是否需要这些写入。',
  },
  'volume-first-copy-running': {
    summary: '在 {machines} 接收完首个副本之前，该卷没有备用副本。',
    nextStep: '请等待。卷的数据越多，复制所需时间越长。',
  },
  'volume-standby-behind': {
    summary: '该卷缺少最新的备用副本，因为 {machines} 上的副本未同步。',
    nextStep: '请等待其追赶，或检查该机器。故障持续一分钟后，其他有空间的服务器会获得副本。',
  },
  'volume-no-room-for-standby': {
    summary: '该卷缺少备用副本，因为其他服务器的存储池都没有足够空间。',
    nextStep: '请删除不再需要的卷，或扩大存储池。',
  },
  'volume-needs-more-servers': {
    summary: '该卷的存储类要求 {copies} 个副本，且各在一台服务器上。可存放副本的服务器数：{servers}。',
    nextStep: '请加入或恢复一台服务器，它会自动获得副本。',
  },
  'volume-adoption-unfinished': {
    summary: '某个命令已开始为该申领更换数据，但尚未完成。',
    nextStep: '如果该命令仍在运行，请等待；否则请完成它。',
  },
  'volume-without-claim': {
    summary: '{machines} 上有该申领的数据，但集群中没有对应的卷。',
    nextStep: '存储曾回退到较早的状态，或该申领已被删除。请决定如何处理这些数据。',
  },
  'volume-of-unknown-claim': {
    summary: '该机器上有某个卷的数据，但没有记录其申领。',
    nextStep: '请决定如何处理这些数据。',
  },
  'volumes-stranded': {
    summary: '该机器不在集群中，但保存着 {claims} 的卷。',
    nextStep:
      '相关 Pod 正在等待。如果该机器上仍有这些数据，请以此名称重新加入该机器；否则请从最近一次完整的备份恢复这些卷。',
  },
  'local-volume-missing': {
    summary: '该申领的本地卷已不在 {machine} 上，因此其 Pod 无法启动。',
    nextStep:
      '如果该机器已重装或曾退出集群，其上的数据已丢失；否则请检查该卷所在的磁盘是否已挂载。从含有该卷的备份恢复之后，这些 Pod 会自行启动。如果没有任何备份含有该卷，请删除该申领。如果想保留该申领并使用空卷，请启动其 Pod，再创建该 Pod 的 FailedMount 事件所指的目录。',
  },
  'volume-object-malformed': {
    summary: '该 {kind} 格式错误，Nestor 会忽略它。',
    nextStep: '请编辑该对象，更正错误信息指出的字段。',
  },
  'pool-failing': {
    summary: '该服务器的复制卷存储池报告了错误。',
    nextStep: '请检查该机器上 {path} 的可用空间和内核日志。设置 replicatedVolumes 可扩大存储池。',
  },
  'pool-file-at-risk': {
    summary: '磁盘写满会导致该服务器的存储池变为只读。',
    nextStep: "请按照复制卷参考文档中“The pool's file”一节替换存储池文件。",
  },
  'pool-has-unknown-data': {
    summary: '该服务器的存储池中有未记录的子卷。',
    nextStep: '如果服务器版本较旧，请升级；否则请将它们移出 {path}，文件会被保留。',
  },
  'domain-certificate-foreign': {
    summary: '该证书有效期至 {time}，且不由 Nestor 管理。',
    nextStep: '请向其颁发机构续期。',
  },
  'domain-certificate-failing': {
    summary: '该证书有效期至 {time}，且续期失败。',
    nextStep: '请解决错误信息指出的问题。Ingress 会自动重试。',
  },
  'domain-certificate-overdue': {
    summary: '该证书有效期至 {time}，且尚未尝试续期。',
    nextStep: '请检查 Ingress 是否以 acmeEmail 运行。如果已永久停用 ACME，请删除 AcmeCertificate 对象。',
  },
  'port-not-marked': {
    summary: '服务 {service} 的 {ports} 对所有人开放，但其 Compose 文件并未将其标记为公开。',
    nextStep:
      '请将该服务的 x-nestor.public 设为 true 以保持开放，或设为 false 以关闭，然后部署该项目。对于 network_mode: host，请设为 true 或删除该键。',
  },
};
