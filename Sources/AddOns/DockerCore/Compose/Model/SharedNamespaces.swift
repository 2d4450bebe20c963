import Base
import JSON
import Objects

/// The Linux namespaces that a service shares with the host or with other services.
struct SharedNamespaces {
  typealias Kind = DockerCompatibility.Namespace

  private(set) var ofHost: Set<Kind> = []
  /// For each namespace that this service joins, the name of the service that owns it.
  private(set) var owners: [Kind: String] = [:]
  private(set) var isJoined = false
  private(set) var dependencies: [ServiceDependency] = []
  private(set) var findings: [ComposeFinding] = []

  private static let ownModes = ["", "bridge", "default", "none", "private", "shareable"]

  init(of service: ComposeField, in document: ComposeField) throws(ComposeFinding) {
    let services = document["services"]?.members ?? []
    func referencedService(of field: ComposeField?) -> ComposeField? {
      field?.json.string.flatMap { mode in services.first { Self.isReference(mode, to: $0) } }
    }
    for kind in Kind.allCases {
      let modes = services.compactMap { $0[kind.key]?.json.string }
      isJoined = isJoined || modes.contains { Self.isReference($0, to: service) }
      guard let field = service[kind.key], !Self.ownModes.contains(try field.text()) else {
        continue
      }
      // The length limit stops the loop if the references form a cycle, which `Project` reports.
      let chain = Array(sequence(first: service) { referencedService(of: $0[kind.key]) }.prefix(32))
      if chain.count > 1 {
        dependencies.append(ServiceDependency(service: chain[1].name, field: field, restarts: true))
      }
      if chain.last?[kind.key]?.json == "host" {
        ofHost.insert(kind)
      } else if chain.count > 1 {
        owners[kind] = chain.last?.name
      } else {
        findings.append(
          field.unsupportedError(
            "\(try field.text()) is not a service or container of this project"))
      }
    }
  }

  private static func isReference(_ mode: String, to service: ComposeField) -> Bool {
    mode == "service:\(service.name)"
      || mode == "container:\(service["container_name"]?.json.string ?? service.name)"
  }

  func annotations(of service: String) -> [String: String] {
    var annotations = isJoined ? [DockerCompatibility.sharedNameAnnotation: service] : [:]
    for (kind, owner) in owners { annotations[kind.annotation] = KubernetesNames.dnsLabel(owner) }
    return annotations
  }
}

extension DockerCompatibility.Namespace {
  var key: String { self == .network ? "network_mode" : rawValue }
}
