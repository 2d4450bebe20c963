import Base
import JSON
import KubeClientCore
import Objects

/// One service of a project: its image, replica count and configuration.
public struct Service: Sendable {
  public let field: ComposeField
  /// The image may be nil until the service is built.
  public var image: String?
  public let build: ComposeBuildSettings?
  public var replicas: Int
  /// The restart policy, or nil if the file does not specify one.
  public var restart: ComposeRestartPolicy?
  public var ports: [ComposePort]
  public var exposed: [ComposePort] = []
  public var mounts: [Mount] = []
  public var files: [FileMount] = []
  public let dependencies: [ServiceDependency]
  public var healthCheck: ComposeHealthCheck?

  let entrypoint: [String]?
  let command: [String]?
  let environment: [String: String]
  let settings: ServicePodSettings
  let namespaces: SharedNamespaces
  var addresses: StaticAddresses?
  public var runtimeClass: String? { settings.pod.runtimeClassName }
  public var hasSysctls: Bool { field["sysctls"]?.members.isEmpty == false }
  /// The image's settings, or nil if they are not known or not applied.
  var imageReport: InspectedImageSettings?
  /// Whether the service stays a Deployment instead of becoming a Job, because its stored workload
  /// is one. Replacing the container would delete its files.
  var keepsDeployment = false
  /// Whether each replica keeps its number, ID and hostname when its pod is replaced. False in
  /// generated manifests, and for stored workloads without an identity until they are recreated.
  var hasStableIdentity = false
  /// Whether the ports without a host port and a host IP become node ports.
  public var prefersNodePorts = false
  /// Whether `--force-recreate` does not apply, as for a dependency of the named services.
  public var isExemptFromForcedRecreation = false
  let hooks: ServiceHooks
  /// Whether the pods lack `ServicePodVolumes.optionalAnnotations`, because the stored workload
  /// lacks them and its settings have not changed. Adding them would replace the containers and
  /// delete their files.
  var omitsOptionalAnnotations = false
  /// Whether the container's program starts only when a client attaches.
  public var awaitsAttach = false
  var networks: [ServiceNetwork] = []
  /// The names that the service has on all of its networks, in addition to its own.
  var aliases: [String] = []
  var labels: [String: String] = [:]
  var findings: [ComposeFinding] = []

  public enum ComposeRestartPolicy: Hashable, Sendable {
    case never, always
    case onFailure(retries: Int?)
  }

  public var name: String { field.name }
  public var objectName: String { KubernetesNames.dnsLabel(name) }
  static let oneOffKey = "x-keelson-one-off"
  /// The name of the original service, if this is a copy for `compose run`.
  public var original: String? { field[Self.oneOffKey]?.json.string }
  /// The key under which the loader records a required `env_file` that does not exist.
  static let missingFileKey = "x-keelson-missing-file"
  public var isAlwaysBuilt: Bool { field["pull_policy"]?.json == "build" }

  /// A digest of the service's own settings. Unlike a workload's version, it does not depend on
  /// the replica count or on other services.
  var configurationDigest: String { digest(without: ["build", "pull_policy"]) }

  /// The digests that identify this configuration. Stored format: a digest may include more
  /// settings.
  var configurationDigests: [String] { [configurationDigest, digest(without: [])] }

  private func digest(without keys: [String]) -> String {
    var own = field
    own["deploy"] = field["deploy"]?["resources"]
    for key in ["scale", "depends_on", "profiles"] + keys { own[key] = nil }
    return KubernetesNames.shortChecksum(own.json.text())
  }

  /// The service's fields that work only if all services run on one node.
  public var singleNodeFields: [ComposeField] {
    namespaces.dependencies.map(\.field) + (addresses?.own.map(\.field) ?? [])
  }

  /// Whether the namespace must have the label `ComposeMetadata.sharing`.
  var needsSharing: Bool { !namespaces.owners.isEmpty || addresses?.annotations.isEmpty == false }

  /// The number of retries after a container fails, or nil for no limit.
  var retries: Int? {
    switch restart {
    case .never, nil: 0
    case .always: nil
    case .onFailure(let retries): retries
    }
  }

  init(_ field: ComposeField, in document: ComposeField) throws(ComposeFinding) {
    try Self.checkEnvironmentFiles(of: field)
    self.field = field
    image = try field["image"]?.text()
    build = try field["build"].map { field throws(ComposeFinding) in
      try ComposeBuildSettings(field, in: document)
    }
    guard image?.isEmpty == false || build != nil else {
      throw ComposeSchema.service.findings(in: field).first(where: \.isError)
        ?? field.error("a service needs `image` or `build`")
    }
    replicas = try (field["scale"] ?? field["deploy"]?["replicas"])?.integer(in: 0...10_000) ?? 1
    restart = try Self.restartPolicy(of: field)
    ports = try field["ports"]?.list().map(ComposePort.init).distinct(by: \.self) ?? []
    namespaces = try SharedNamespaces(of: field, in: document)
    dependencies = try ServiceDependency.parseAll(of: field) + namespaces.dependencies
    healthCheck = try ComposeHealthCheck(of: field)
    hooks = try ServiceHooks(of: field)
    entrypoint = try field["entrypoint"]?.commandWords()
    command = try field["command"]?.commandWords()
    environment = try field["environment"]?.dictionary() ?? [:]
    settings = try ServicePodSettings(field, hostNamespaces: namespaces.ofHost)
    findings = settings.findings + namespaces.findings
    try readNetworks(in: document)
    if original != nil {
      aliases = []
      for index in networks.indices { networks[index].aliases = [] }
    }
    try readMounts(in: document)
    try readLabels()
  }

  static func checkEnvironmentFiles(of field: ComposeField) throws(ComposeFinding) {
    guard let file = field[missingFileKey] else { return }
    throw ComposeFinding(at: file.location, "env_file: no such file: \(try file.text())")
  }

  /// Returns the entries of a top-level section, such as `volumes`, that the service uses.
  func referencedNames(to section: String) -> [String] {
    guard section != "networks" else {
      return field[section]?.members.map(\.name)
        ?? (field["network_mode"] == nil ? ["default"] : [])
    }
    let entries = [field[section], field["build"]?[section]].flatMap { $0?.json.array ?? [] }
    return entries.compactMap { $0["source"]?.string ?? $0.string }
  }

  private static func restartPolicy(of service: ComposeField) throws(ComposeFinding)
    -> ComposeRestartPolicy?
  {
    let policy = service["deploy"]?["restart_policy"]
    guard let field = policy?["condition"] ?? service["restart"] else { return nil }
    switch try field.text().splitOnce(at: ":") {
    case ("", nil): return nil
    case ("no", nil), ("none", nil), ("false", nil): return .never
    case ("always", nil), ("unless-stopped", nil), ("any", nil): return .always
    case ("on-failure", let count):
      let limit = count.map { field.withValue(.string($0)) } ?? policy?["max_attempts"]
      return .onFailure(retries: try limit?.integer())
    default: throw field.unexpectedValueError("`no`, `always`, `on-failure` or `unless-stopped`")
    }
  }

  private mutating func readNetworks(in document: ComposeField) throws(ComposeFinding) {
    for entry in try field["expose"]?.list() ?? [] {
      exposed += try LongSyntaxNormalizer.parsePorts(entry).map(ComposePort.init)
    }
    for key in ["container_name", "hostname"] { aliases += try field[key]?.stringList() ?? [] }
    let listed = field["networks"]?.members ?? []
    for entry in listed.isEmpty ? field.withValue(["default": [:]]).members : listed {
      networks.append(try ServiceNetwork(entry, in: document))
    }
    guard let mode = try field["network_mode"]?.text(), !["", "bridge", "default"].contains(mode)
    else {
      addresses = StaticAddresses(of: field, on: networks.map(\.key), in: document)
      findings += addresses?.findings ?? []
      return
    }
    // A container that joins another container's network namespace, such as that of a VPN, must
    // never use its own pod's network.
    if !namespaces.ofHost.contains(.network) { networks = [] }
    for sysctl in field["sysctls"]?.members ?? []
    where namespaces.owners[.network] != nil && sysctl.name.hasPrefix(bytes: "net.") {
      findings.append(
        sysctl.unsupportedError("set it on the service that owns the network namespace"))
    }
    if let written = field["ports"], !ports.isEmpty {
      findings.append(written.warning("has no effect with `network_mode: \(mode)`"))
      ports = []
    }
  }

  private mutating func readMounts(in document: ComposeField) throws(ComposeFinding) {
    for entry in try field["volumes"]?.list() ?? [] {
      let mount = try Mount(entry, of: self, in: document)
      if case .host(let path, _) = mount.source, path.hasSuffix("/docker.sock") {
        findings.append(
          entry.unsupportedError(
            "cannot mount \(path) because Keelson does not run Docker Engine; "
              + "to start without the mount, add --skip-docker-socket"))
      }
      if mount.volume?.name.contains(bytes: "{{") == true {
        findings.append(entry.warning("templates in the volume's name are not expanded"))
      }
      mounts.append(mount)
    }
    mounts += try field["tmpfs"]?.list().map(Mount.init(tmpfs:)) ?? []
    for entry in try field["tmpfs"]?.list() ?? [] {
      if let warning = try Mount.ignoredOptionsWarning(tmpfs: entry) { findings.append(warning) }
    }
    if let size = try field["shm_size"]?.byteCount() {
      mounts.append(Mount(source: .memory(bytesMax: size), target: "/dev/shm"))
    }
    for entry in try field["devices"]?.list() ?? [] {
      let path = try entry.requiredMember("source").text()
      let access = try entry["permissions"]?.text() ?? "rwm"
      guard path.hasPrefix(bytes: "/dev"), DockerCompatibility.isDeviceAccess(access) else {
        throw entry.unexpectedValueError("a path in /dev, and permissions such as rwm")
      }
      var mount = Mount(
        source: .host(path: path, mustExist: true), target: try entry["target"]?.text() ?? path)
      // A privileged container already has all devices.
      if try field["privileged"]?.boolean() != true { mount.deviceAccess = access }
      if mount.deviceAccess != nil || mount.target != path { mounts.append(mount) }
    }
    for key in ["secrets", "configs"] {
      for entry in try field[key]?.list() ?? [] { files.append(try FileMount(entry, in: document)) }
    }
  }

  private mutating func readLabels() throws(ComposeFinding) {
    for label in ["labels", "annotations"].flatMap({ field[$0]?.members ?? [] }) {
      if KubernetesNames.isAnnotationKey(label.name) {
        labels[label.name] = label.isNull ? "" : try label.text()
      } else {
        findings.append(label.warning("has no effect: the key is not a valid annotation key"))
      }
    }
  }
}
