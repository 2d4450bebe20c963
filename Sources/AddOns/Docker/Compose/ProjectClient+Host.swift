import Base
public import DockerCore
import JSON
import KubeClient
import KubeClientCore
import Linux

extension ProjectClient {
  /// Returns the named node or, without a name, the node that has an address of this host, if any.
  public func node(named name: String?) async throws -> ComposeProjectNode? {
    let nodes = try await listIfPermitted("/api/v1/nodes").map(ComposeProjectNode.init)
    guard let name else { return nodes.first(where: \.isThisHost) }
    guard let node = nodes.first(where: { $0.name == name }) else {
      throw ComposeFinding(
        at: "--node", "node \(name) not found; list the nodes with `kubectl get nodes`")
    }
    return node
  }

  public func preflightErrors(to translation: ProjectTranslation) async throws -> [ComposeFinding] {
    var findings =
      try await inventory().preflightErrors(to: translation) + bindMountFindings(translation)
    findings += try await volumeFindings(of: translation)
    findings += try await platformFindings(of: translation.project.services, on: translation.node)
    for service in translation.project.services {
      if translation.node == nil {
        findings += service.singleNodeFields.map {
          $0.error("needs all services on one node; select one with --node")
        }
      }
      guard let name = service.runtimeClass else { continue }
      let runtimeClass = APIObjectReference("node.k8s.io/v1", "RuntimeClass", name: name)
      if try await client.get(runtimeClass.path) == nil {
        findings.append(
          service.field.error("unknown runtime \(name); create a RuntimeClass with this name"))
      }
    }
    guard let node = translation.node else { return findings }
    let pods = try await listIfPermitted("/api/v1/pods?fieldSelector=spec.nodeName%3D\(node.name)")
    findings += translation.portConflicts(with: pods)
    guard node.isThisHost else { return findings }
    // Reject ports that a process on this host uses. A host port is implemented as a packet filter
    // rule, which would divert connections from a server such as sshd.
    return findings
      + translation.portConflicts(holder: "a process on this host", isInUse: \.hasLocalListener)
  }

  /// Returns the project with node ports for the services that cannot use allocated host ports.
  /// Without a node, only a node port has an address that does not depend on the scheduler.
  func selectNodePorts(in translation: ProjectTranslation) async -> Project {
    var project = translation.project
    for (index, service) in translation.project.services.enumerated() {
      guard let pod = translation.hostPortTrialPod(of: service) else { continue }
      if translation.node == nil {
        project.services[index].prefersNodePorts = true
      } else if let reason = await rejectionReason(of: pod, isReplacement: true) {
        project.services[index].prefersNodePorts = reason.contains(bytes: "violates PodSecurity")
      }
    }
    return project
  }

  /// Checks the services' `platform` against a node, or against all nodes if `node` is nil.
  public func platformFindings(of services: [Service], on node: ComposeProjectNode?) async throws
    -> [ComposeFinding]
  {
    if let node { return services.compactMap { $0.platformFinding(on: [node]) } }
    guard services.contains(where: { $0.field["platform"] != nil }) else { return [] }
    let nodes = try await listIfPermitted("/api/v1/nodes").map(ComposeProjectNode.init)
    return services.compactMap { $0.platformFinding(on: nodes) }
  }

  func reportVolumeOptionWarnings(of translation: ProjectTranslation) {
    for finding in translation.volumeOptionWarnings { report("warning: \(finding)") }
  }

  private func bindMountFindings(_ translation: ProjectTranslation) -> [ComposeFinding] {
    translation.project.services.flatMap { service in
      service.mounts.compactMap { mount in
        guard case .host(let path, let mustExist) = mount.source else { return nil }
        guard let node = translation.node else {
          return service.field.error(
            "cannot mount \(path): this host is not a cluster node; select a node with --node")
        }
        let isMissing = mustExist && node.isThisHost && !Files.exists(path)
        return isMissing ? service.field.error("bind source path does not exist: \(path)") : nil
      }
    }
  }

  /// Returns an empty list on 403, because a user may have access to only one namespace.
  func listIfPermitted(_ path: String) async throws(APIFailure) -> [JSONValue] {
    do { return try await client.list(path) } catch {
      guard error.status == 403 else { throw error }
      return []
    }
  }
}

extension ComposeProjectNode {
  /// Whether the node is this host. This is tested by binding the node's address, which only the
  /// host that has the address can do.
  fileprivate var isThisHost: Bool {
    guard let address, let host = SocketHost(address) else { return false }
    return host.listenError(ofPort: 0) == nil
  }
}

extension ComposePort {
  /// Whether a process on this host listens on the host port.
  fileprivate var hasLocalListener: Bool {
    let host = hostAddress.flatMap { SocketHost($0) } ?? .anyV4
    return transport == "TCP" && host.listenError(ofPort: published ?? 0) == .addressInUse
  }
}

extension SocketHost {
  /// Returns the error from trying to listen on this address and port, or nil if listening
  /// succeeds.
  fileprivate func listenError(ofPort port: Int) -> Errno? {
    do {
      _ = try Socket.listen(on: SocketAddress(self, port: UInt16(clamping: port)))
      return nil
    } catch {
      return error
    }
  }
}
