import Base

/// A flag of `service create` and `service update`, and the key of a compose file that it sets.
struct ServiceOption {
  let flag: String
  let letter: Character?
  let path: String
  let shape: Shape
  let help: String

  enum Shape: Equatable {
    case text, boolean
    /// `create` repeats such a flag, and `update` has it with `-add` and `-rm`.
    case collection(CollectionSyntax)
  }

  init(
    _ flag: String, _ letter: Character? = nil, at path: String, _ shape: Shape = .text,
    help: String
  ) {
    (self.flag, self.letter, self.path, self.shape, self.help) = (flag, letter, path, shape, help)
  }

  static let all = container + health + deployment + policy("update") + policy("rollback")

  private static let container: [ServiceOption] = [
    Self("env", "e", at: "environment", .collection(.assignments), help: "a variable, KEY[=VALUE]"),
    Self("publish", "p", at: "ports", .collection(.ports), help: "a port, as in 8080:80"),
    Self("expose", at: "expose", .collection(.texts), help: "a port of the virtual IP"),
    Self("mount", at: "volumes", .collection(.mounts), help: "a mount, type=T,src=S,dst=PATH"),
    Self("secret", at: "secrets", .collection(.files), help: "a secret, NAME or src=N,target=T"),
    Self("config", at: "configs", .collection(.files), help: "a config, NAME or src=N,target=T"),
    Self("network", at: "networks", .collection(.networks), help: "a network, by any name"),
    Self("container-label", at: "labels", .collection(.assignments), help: "a label of tasks"),
    Self("sysctl", at: "sysctls", .collection(.assignments), help: "a kernel setting"),
    Self("host", at: "extra_hosts", .collection(.hosts), help: "a name, HOST:ADDRESS"),
    Self("group", at: "group_add", .collection(.texts), help: "a further group, by number"),
    Self("dns-search", at: "dns_search", .collection(.texts), help: "a search domain"),
    Self("dns-option", at: "dns_opt", .collection(.texts), help: "an option of the resolver"),
    Self("dns", at: "dns", .collection(.texts), help: "a name server (no effect)"),
    Self("ulimit", at: "ulimits", .collection(.assignments), help: "a limit (no effect)"),
    Self("log-driver", at: "logging.driver", help: "no effect"),
    Self("log-opt", at: "logging.options", help: "no effect"),
    Self("entrypoint", at: "entrypoint", help: "replaces the image's entrypoint"),
    Self("hostname", at: "hostname", help: "the containers' host name"),
    Self("user", "u", at: "user", help: "USER[:GROUP]"),
    Self("workdir", "w", at: "working_dir", help: "the working directory"),
    Self("stop-signal", at: "stop_signal", help: "the signal that stops a task"),
    Self("stop-grace-period", at: "stop_grace_period", help: "the time until it is killed (10s)"),
    Self("init", at: "init", .boolean, help: "run the command below a first process"),
    Self("read-only", at: "read_only", .boolean, help: "mount the root read-only"),
    Self("tty", "t", at: "tty", .boolean, help: "give tasks a terminal"),
  ]

  private static let health: [ServiceOption] = [
    Self("health-cmd", at: "healthcheck.test", help: "a task gets requests while this passes"),
    Self("health-interval", at: "healthcheck.interval", help: "the time between checks (30s)"),
    Self("health-timeout", at: "healthcheck.timeout", help: "the time for one check (30s)"),
    Self("health-retries", at: "healthcheck.retries", help: "failures until a restart (3)"),
    Self("health-start-period", at: "healthcheck.start_period", help: "failures count after this"),
    Self("no-healthcheck", at: "healthcheck.disable", .boolean, help: "run no check"),
  ]

  private static let deployment: [ServiceOption] = [
    Self("mode", at: "deploy.mode", help: "replicated or global"),
    Self("replicas", at: "deploy.replicas", help: "the number of tasks"),
    Self("label", "l", at: "deploy.labels", .collection(.assignments), help: "a label, KEY=VALUE"),
    Self(
      "constraint", at: "deploy.placement.constraints", .collection(.texts),
      help: "a constraint, as in node.role==worker"),
    Self(
      "placement-pref", at: "deploy.placement.preferences", .collection(.preferences),
      help: "a preference, spread=node.labels.KEY"),
    Self("replicas-max-per-node", at: "deploy.placement.max_replicas_per_node", help: "0 or 1"),
    Self("endpoint-mode", at: "deploy.endpoint_mode", help: "vip or dnsrr"),
    Self("limit-cpu", at: "deploy.resources.limits.cpus", help: "cores, as in 0.5"),
    Self("limit-memory", at: "deploy.resources.limits.memory", help: "a size, as in 512M"),
    Self("limit-pids", at: "deploy.resources.limits.pids", help: "no effect"),
    Self("reserve-cpu", at: "deploy.resources.reservations.cpus", help: "cores"),
    Self("reserve-memory", at: "deploy.resources.reservations.memory", help: "a size"),
    Self("restart-condition", at: "deploy.restart_policy.condition", help: "any or on-failure"),
    Self("restart-delay", at: "deploy.restart_policy.delay", help: "no effect"),
    Self("restart-max-attempts", at: "deploy.restart_policy.max_attempts", help: "no effect"),
    Self("restart-window", at: "deploy.restart_policy.window", help: "no effect"),
  ]

  private static func policy(_ verb: String) -> [ServiceOption] {
    let keys: KeyValuePairs = [
      "parallelism": "tasks that are replaced at a time, 0 for all (1)",
      "order": "stop-first or start-first", "delay": "the time between replacements",
      "monitor": "how long a new task must stay ready (2s)", "failure_action": "pause or rollback",
      "max_failure_ratio": "no effect",
    ]
    return keys.map { key, help in
      Self(
        "\(verb)-\(key.replacing(bytes: "_", with: "-"))", at: "deploy.\(verb)_config.\(key)",
        help: help)
    }
  }
}
