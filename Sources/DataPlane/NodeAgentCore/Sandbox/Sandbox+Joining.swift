public import Objects

extension Sandbox {
  /// Replaces a namespace, and the files that belong to it, with those of another pod. A PID
  /// namespace belongs to a container, so the caller sets it.
  public mutating func joinNamespace(_ kind: DockerCompatibility.Namespace, of owner: Sandbox)
    throws(HostOperationError)
  {
    let belongsToHost =
      switch kind {
      case .network: owner.network == nil
      case .ipc: owner.ipc == nil
      case .pid: owner.processes == .host
      }
    // Never join a host namespace through another pod, which would bypass Pod Security admission.
    guard !belongsToHost, users == nil, owner.users == nil else {
      throw HostOperationError(
        "cannot join the \(kind.rawValue) namespace: it belongs to the host, "
          + "or one of the pods has hostUsers: false")
    }
    var files: [String] = []
    switch kind {
    case .network:
      (network, uts) = (owner.network, owner.uts)
      files = ["/etc/hostname", "/etc/hosts", "/etc/resolv.conf"]
    case .ipc: (ipc, files) = (owner.ipc, ["/dev/shm"])
    case .pid: processes = .separate
    }
    mounts.removeAll { files.contains($0.target) }
    mounts += owner.mounts.filter { files.contains($0.target) }
  }
}
