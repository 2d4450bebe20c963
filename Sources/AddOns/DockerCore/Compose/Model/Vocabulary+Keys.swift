extension Vocabulary {
  /// The top-level keys. Services are checked separately, and only if they are started.
  static let project = Vocabulary(
    honoured: "name services",
    refused: ["models": "define a service that runs the AI model instead"],
    nested: [
      "networks": each(network), "volumes": each(volume), "secrets": each(file),
      "configs": each(file),
    ])

  static let service = Vocabulary(
    honoured: """
      annotations cap_add cap_drop command container_name cpus devices dns dns_opt dns_search \
      entrypoint env_file environment expose extends extra_hosts group_add hostname image ipc \
      labels links mem_limit mem_reservation network_mode pid privileged profiles pull_policy \
      read_only restart scale security_opt shm_size stdin_open stop_grace_period stop_signal \
      sysctls tmpfs tty user volumes_from working_dir init runtime device_cgroup_rules
      """,
    ignored: [
      "logging attach": "the node stores and rotates all logs",
      "ulimits pids_limit": "containers inherit the node's limits",
      "cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpuset":
        "use `cpus`",
      "mem_swappiness memswap_limit oom_kill_disable oom_score_adj": "use `mem_limit`",
      "blkio_config cgroup cgroup_parent isolation platform storage_opt userns_mode uts":
        "the node controls this setting",
      "domainname mac_address": "the cluster assigns this value",
      "external_links": "use the hostname SERVICE.PROJECT for a service in another project",
      "develop": "`compose watch` is not supported", "label_file": "use `labels`",
    ],
    refused: [
      "gpus": devices, "volume_driver": "volumes are stored on the node's disk",
      "post_start pre_stop": "run the hook as part of `command`",
      "credential_spec models provider use_api_socket": "this key requires Docker Engine",
    ],
    nested: [
      "build": build, "deploy": deploy, "volumes": mount, "secrets": fileMount,
      "configs": fileMount, "networks": each(attachment),
      "ports": Vocabulary(
        honoured: "target published host_ip protocol mode name app_protocol", isListed: true),
      "healthcheck": Vocabulary(
        honoured: "test interval timeout retries start_period start_interval disable"),
      "depends_on": each(
        Vocabulary(honoured: "condition required restart")),
    ])

  private static let devices = "list the device files under `devices`"
  private static let oneNetwork = "all pods get their addresses from the cluster network"

  private static func each(_ entry: Vocabulary) -> Vocabulary { Vocabulary(nested: ["*": entry]) }

  private static let build = Vocabulary(
    honoured: "context dockerfile dockerfile_inline args target secrets no_cache pull",
    ignored: [
      """
      cache_from cache_to extra_hosts isolation labels network platforms provenance \
      sbom shm_size tags ulimits
      """: "builds do not support this setting"
    ],
    refused: [
      "additional_contexts entitlements privileged ssh":
        "build the image with another tool and set `image`"
    ])

  private static let deploy = Vocabulary(
    honoured: "replicas mode placement update_config rollback_config endpoint_mode labels",
    nested: [
      "resources": Vocabulary(nested: ["limits": resources, "reservations": resources]),
      "restart_policy": Vocabulary(
        honoured: "condition max_attempts",
        ignored: ["delay window": "the node controls the restart backoff"]),
    ])

  private static let resources = Vocabulary(
    honoured: "cpus memory", ignored: ["pids": "containers inherit the node's limits"],
    refused: ["devices generic_resources": devices])

  private static let mount = Vocabulary(
    honoured: "type source target read_only consistency",
    nested: [
      "bind": Vocabulary(honoured: "propagation create_host_path selinux"),
      "volume": Vocabulary(honoured: "nocopy subpath"),
      "tmpfs": Vocabulary(honoured: "size", ignored: ["mode": "a tmpfs is writable by all users"]),
    ], isListed: true)

  private static let fileMount = Vocabulary(
    honoured: "source target mode",
    ignored: ["uid gid": "the file is owned by root and readable by all users"],
    isListed: true)

  private static let attachment = Vocabulary(
    honoured: "aliases ipv4_address ipv6_address",
    ignored: ["driver_opts gw_priority interface_name mac_address priority": oneNetwork],
    refused: ["link_local_ips": "use `ipv4_address` or `ipv6_address`"])

  private static let network = Vocabulary(
    honoured: "name external internal attachable driver ipam",
    ignored: [
      "driver_opts enable_ipv4 enable_ipv6": oneNetwork,
      "labels": "networks cannot have labels",
    ])

  private static let volume = Vocabulary(honoured: "name external driver driver_opts labels")

  private static let file = Vocabulary(
    honoured: "name external file environment content",
    ignored: ["labels": "only services and volumes can have labels"],
    refused: ["driver driver_opts template_driver": "provide the content with `file`"])
}
