import Base

/// A flag of `service create` and `service update`, and the key of a compose file that it sets.
struct ServiceOption {
  let flag: String
  let letter: Character?
  let path: String
  let shape: ValueKind
  let help: String

  enum ValueKind: Equatable {
    case text, boolean
    /// A flag that can be repeated in `service create`. `service update` has it with the suffixes
    /// `-add` and `-rm`.
    case collection(RepeatedFlagSyntax)
  }

  init(
    _ flag: String, _ letter: Character? = nil, at path: String, _ shape: ValueKind = .text,
    help: String
  ) {
    (self.flag, self.letter, self.path, self.shape, self.help) = (flag, letter, path, shape, help)
  }

  static let all =
    container + health + deployment + policyOptions("update") + policyOptions("rollback")

  private static let ignored = "ignored; accepted for Docker compatibility"

  var additionHelp: String { help == Self.ignored ? help : "add \(help)" }

  var removalHelp: String { Self.removalHelps[flag] ?? help }

  private static let removalHelps = [
    "env": "remove the environment variable with this name",
    "publish": "stop publishing this container port, such as 80",
    "expose": "stop exposing this container port at the service's virtual IP",
    "mount": "remove the mount at this path in the container",
    "secret": "remove the secret with this name from the service",
    "config": "remove the config with this name from the service",
    "network": "detach the service from this network",
    "container-label": "remove the container label with this key",
    "sysctl": "remove the kernel parameter with this name",
    "host": "remove the /etc/hosts entry for this host name",
    "group": "remove this supplementary group ID", "dns-search": "remove this DNS search domain",
    "dns-option": "remove this DNS resolver option",
    "label": "remove the service label with this key",
    "constraint": "remove a placement constraint, such as node.role==worker",
    "placement-pref": "remove a placement preference, as spread=node.labels.KEY",
  ]

  private static let container: [ServiceOption] = [
    Self(
      "env", "e", at: "environment", .collection(.assignments),
      help: "an environment variable, as KEY=VALUE; KEY alone uses the value from your shell"),
    Self(
      "publish", "p", at: "ports", .collection(.ports),
      help: "a published port, as PUBLISHED_PORT:CONTAINER_PORT, such as 8080:80"),
    Self(
      "expose", at: "expose", .collection(.texts),
      help: "a container port that other services can reach at the service's virtual IP"),
    Self(
      "mount", at: "volumes", .collection(.mounts),
      help: "a filesystem mount, as type=volume|bind|tmpfs,src=SOURCE,dst=PATH"),
    Self(
      "secret", at: "secrets", .collection(.files),
      help: "a secret to mount, as NAME or src=NAME,target=PATH"),
    Self(
      "config", at: "configs", .collection(.files),
      help: "a config (see `keelson config`) to mount as a file, as NAME or src=NAME,target=PATH"),
    Self(
      "network", at: "networks", .collection(.networks),
      help: "a network to attach the service to; you do not need to create it first"),
    Self(
      "container-label", at: "labels", .collection(.assignments),
      help: "a container label, as KEY=VALUE"),
    Self(
      "sysctl", at: "sysctls", .collection(.assignments), help: "a kernel parameter, as KEY=VALUE"),
    Self("host", at: "extra_hosts", .collection(.hosts), help: "an /etc/hosts entry, as HOST:IP"),
    Self("group", at: "group_add", .collection(.texts), help: "a supplementary group ID"),
    Self("dns-search", at: "dns_search", .collection(.texts), help: "a DNS search domain"),
    Self(
      "dns-option", at: "dns_opt", .collection(.texts),
      help: "a DNS resolver option, such as ndots:2"),
    Self("dns", at: "dns", .collection(.texts), help: Self.ignored),
    Self("ulimit", at: "ulimits", .collection(.assignments), help: Self.ignored),
    Self("log-driver", at: "logging.driver", help: Self.ignored),
    Self("log-opt", at: "logging.options", help: Self.ignored),
    Self("entrypoint", at: "entrypoint", help: "command that overrides the image's ENTRYPOINT"),
    Self("hostname", at: "hostname", help: "container hostname"),
    Self("user", "u", at: "user", help: "user that runs the container's command, as USER[:GROUP]"),
    Self("workdir", "w", at: "working_dir", help: "working directory inside the container"),
    Self("stop-signal", at: "stop_signal", help: "signal that stops the container, such as SIGINT"),
    Self(
      "stop-grace-period", at: "stop_grace_period",
      help: "time to wait for a container to stop before killing it (default 10s)"),
    Self("init", at: "init", .boolean, help: "run an init process as PID 1 in the container"),
    Self(
      "read-only", at: "read_only", .boolean,
      help: "mount the container's root filesystem read-only"),
    Self("tty", "t", at: "tty", .boolean, help: "allocate a pseudo-TTY"),
  ]

  private static let health: [ServiceOption] = [
    Self(
      "health-cmd", at: "healthcheck.test",
      help: "shell command that checks a container's health; only healthy ones receive traffic"),
    Self(
      "health-interval", at: "healthcheck.interval",
      help: "time between health checks (default 30s)"),
    Self(
      "health-timeout", at: "healthcheck.timeout",
      help: "timeout for one health check (default 30s)"),
    Self(
      "health-retries", at: "healthcheck.retries",
      help: "number of consecutive failed health checks before a task is restarted (default 3)"),
    Self(
      "health-start-period", at: "healthcheck.start_period",
      help: "time after startup during which failed health checks are ignored, such as 30s"),
    Self("no-healthcheck", at: "healthcheck.disable", .boolean, help: "disable the health check"),
  ]

  private static let deployment: [ServiceOption] = [
    Self(
      "mode", at: "deploy.mode",
      help: "service mode: \"replicated\" (run the number of pods in --replicas) "
        + "or \"global\" (run one pod on each node)"),
    Self("replicas", at: "deploy.replicas", help: "number of tasks (pods) to run"),
    Self(
      "label", "l", at: "deploy.labels", .collection(.assignments),
      help: "a service label, as KEY=VALUE"),
    Self(
      "constraint", at: "deploy.placement.constraints", .collection(.texts),
      help: "a placement constraint, such as node.role==worker"),
    Self(
      "placement-pref", at: "deploy.placement.preferences", .collection(.preferences),
      help: "a placement preference; spread=node.labels.KEY spreads tasks evenly across "
        + "the values of that node label"),
    Self(
      "replicas-max-per-node", at: "deploy.placement.max_replicas_per_node",
      help: "maximum number of tasks (pods) per node: 1, or 0 for no limit"),
    Self(
      "endpoint-mode", at: "deploy.endpoint_mode",
      help: "how the service name resolves: \"vip\" (to one virtual IP) "
        + "or \"dnsrr\" (to the IP addresses of all its pods)"),
    Self("limit-cpu", at: "deploy.resources.limits.cpus", help: "CPU limit in cores, such as 0.5"),
    Self("limit-memory", at: "deploy.resources.limits.memory", help: "memory limit, such as 512M"),
    Self("limit-pids", at: "deploy.resources.limits.pids", help: Self.ignored),
    Self(
      "reserve-cpu", at: "deploy.resources.reservations.cpus",
      help: "CPU to reserve, in cores, such as 0.5"),
    Self(
      "reserve-memory", at: "deploy.resources.reservations.memory",
      help: "memory to reserve, such as 512M"),
    Self(
      "restart-condition", at: "deploy.restart_policy.condition",
      help: "restart policy: \"any\" or \"on-failure\"; both restart a container whenever it exits"),
    Self("restart-delay", at: "deploy.restart_policy.delay", help: Self.ignored),
    Self("restart-max-attempts", at: "deploy.restart_policy.max_attempts", help: Self.ignored),
    Self("restart-window", at: "deploy.restart_policy.window", help: Self.ignored),
  ]

  private static func policyOptions(_ verb: String) -> [ServiceOption] {
    let keys: KeyValuePairs<String, String> = [
      "parallelism":
        "number of tasks to replace at a time during the \(verb), or 0 for all (default 1)",
      "order": "\(verb) order: \"stop-first\" (stop the old task first) "
        + "or \"start-first\" (start the new task first)",
      "delay": "delay between task replacements during the \(verb), such as 10s",
      "monitor": "how long each new task must stay ready during the \(verb) (default 2s)",
      "failure_action": verb == "update"
        ? "action if the update fails: \"pause\" or \"rollback\"" : Self.ignored,
      "max_failure_ratio": Self.ignored,
    ]
    return keys.map { key, help in
      Self(
        "\(verb)-\(key.replacing(bytes: "_", with: "-"))", at: "deploy.\(verb)_config.\(key)",
        help: help)
    }
  }
}
