import NodeAgentCore

/// Takes the steps that make and remove a pod's parts on this host. Each blocks its thread.
struct HostWork: Sendable {
  let network: PodNetwork
  var externalVolumes: ExternalVolumes?
  var claims: ClaimPreparer?

  func take(_ step: HostStep, in folder: PodDirectory) -> HostStep.Answer {
    do throws(HostFailure) {
      switch step {
      case .makeSandbox(let spec): return .sandbox(try PodSandbox(folder).ensure(spec))
      case .attachNetwork(let spec, let sandbox):
        return .addresses(try network.attach(folder, spec, in: sandbox))
      case .writeVolumes(let contents, let sandbox):
        try VolumeDirectories(folder).ensure(contents, in: sandbox)
        let outcomes = try contents.signals.map(ChangeSignaller(pod: folder).deliver).compactMap(
          \.self)
        if !outcomes.isEmpty { return .signalled(outcomes) }
      case .measureStorage(let limits):
        if let excess = VolumeDirectories(folder).excess(over: limits) { return .excess(excess) }
      case .remove(let part): try remove(part, in: folder)
      }
      return .done
    } catch {
      return .failed(error)
    }
  }

  private func remove(_ part: HostStep.Part, in folder: PodDirectory) throws(HostFailure) {
    switch part {
    case .containers:
      try ContainerRemains.remove(folder)
      try KeptLayers(node: NodeDirectory(holding: folder)).removeIfEvicted(folder)
      try DeviceAllocator.release(folder)
    case .network: try network.detach(folder)
    case .volumes:
      try VolumeDirectories(folder).remove()
      try externalVolumes?.unmount(folder)
      try claims?.release(folder)
    case .sandbox: try PodSandbox(folder).remove()
    }
  }
}
