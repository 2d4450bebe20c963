import Base
import DNS
import Linux
import NodeAgentCore

/// The sandbox setup that depends on the network: sysctls, `hosts` and `resolv.conf`.
extension PodSandbox {
  private static let hostResolverPath = "/etc/resolv.conf"
  /// The file in which systemd-resolved lists the upstream servers of its stub on 127.0.0.53.
  private static let upstreamResolverPath = "/run/systemd/resolve/resolv.conf"

  var isCompleted: Bool { Files.exists(completedPath) }

  /// Writes the sysctls, resolv.conf and hosts once for each sandbox. Later calls do nothing, which
  /// preserves the pod's own changes.
  func writeSysctlsAndDNSFiles(
    _ sandbox: Sandbox, _ spec: SandboxSpec, addresses: [String], settings: NetworkSettings
  ) throws(HostOperationError) {
    guard !isCompleted else { return }
    for sysctl in spec.effectiveSysctls { try Self.writeSysctl(sysctl, in: sandbox) }
    let resolver = spec.resolverConfiguration(
      host: try Self.readHostResolverConfiguration(spec, settings), settings: settings)
    let hosts =
      spec.usesHostNetwork
      ? spec.hostsFile(ofHost: try SmallStateFile.read(at: "/etc/hosts")?.text ?? "")
      : spec.hostsFile(addresses: addresses)
    for (file, text) in [(resolverPath, resolver.text), (hostsPath, hosts), (completedPath, "")] {
      try SmallStateFile.write(Bytes(text), at: file)
    }
  }

  private static func writeSysctl(_ sysctl: Sysctl, in sandbox: Sandbox) throws(HostOperationError)
  {
    let kind: Namespaces.Kind = sysctl.namespace == .ipc ? .ipc : .network
    guard sysctl.namespace != nil, let namespacePath = kind == .ipc ? sandbox.ipc : sandbox.network
    else {
      throw HostOperationError(
        "cannot set sysctl \(sysctl.name): this pod shares the setting with the host")
    }
    try mapErrnoToHostFailure(to: "set sysctl \(sysctl.name) to \"\(sysctl.value)\"") {
      () throws(Errno) in
      try Namespaces.withNamespace(kind, at: namespacePath) { () throws(Errno) in
        // The kernel accepts only part of a value that has too many fields.
        let value = Bytes(sysctl.valueWithHostGroupIDs(users: sandbox.users) + "\n")
        guard try Files.open(sysctl.path, .write).writeSome(value) == value.count else {
          throw .invalid
        }
      }
    }
  }

  private static func readHostResolverConfiguration(
    _ spec: SandboxSpec, _ settings: NetworkSettings
  ) throws(HostOperationError) -> ResolverConfiguration {
    if let file = settings.resolverFile {
      return try mapErrnoToHostFailure(to: "read \(file) (the node agent's --resolv-conf)") {
        () throws(Errno) in
        ResolverConfiguration(parsing: file.isEmpty ? "" : try Files.read(file).text)
      }
    }
    let host = ResolverConfiguration(
      parsing: try SmallStateFile.read(at: hostResolverPath)?.text ?? "")
    guard host.isLoopbackOnly, !spec.usesHostNetwork,
      let upstream = try SmallStateFile.read(at: upstreamResolverPath)
    else { return host }
    return ResolverConfiguration(parsing: upstream.text)
  }
}
