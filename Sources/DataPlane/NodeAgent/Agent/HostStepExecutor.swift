import NodeAgentCore

/// Runs the steps that create and remove a pod's resources on this host. Each step blocks.
struct HostStepExecutor: Sendable {
  let network: PodNetwork
  var externalVolumes: ExternalVolumes?
  var claims: ClaimPreparer?

  func run(_ step: HostStep, in directory: PodDirectory) -> HostStep.Outcome {
    do throws(HostFailure) {
      switch step {
      case .createSandbox(let spec): return .sandbox(try PodSandbox(directory).ensure(spec))
      case .attachNetwork(let spec, let sandbox):
        return .addresses(try network.attach(directory, spec, in: sandbox))
      case .writeVolumes(let contents, let sandbox):
        try VolumeDirectories(directory).ensure(contents, in: sandbox)
        let outcomes = try contents.signals.map(ChangeSignaller(pod: directory).deliver).compactMap(
          \.self)
        if !outcomes.isEmpty { return .signalled(outcomes) }
      case .measureStorage(let limits):
        if let excess = VolumeDirectories(directory).limitViolation(over: limits) {
          return .storageLimitExceeded(excess)
        }
      case .remove(let part): try remove(part, in: directory)
      }
      return .done
    } catch {
      return .failed(error)
    }
  }

  private func remove(_ part: HostStep.Part, in directory: PodDirectory) throws(HostFailure) {
    switch part {
    case .containers:
      try ContainerCleanup.remove(directory)
      try PersistentLayers(node: NodeDirectory(containing: directory)).removeIfEvicted(directory)
      try DeviceAllocator.release(directory)
    case .network: try network.detach(directory)
    case .volumes:
      try VolumeDirectories(directory).remove()
      try externalVolumes?.unmount(directory)
      try claims?.release(directory)
    case .sandbox: try PodSandbox(directory).remove()
    }
  }
}
