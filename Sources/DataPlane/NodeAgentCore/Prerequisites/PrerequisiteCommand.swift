public import ImageStoreCore

/// Asks a node for something that a pod's containers need, or to take it back. Each command is
/// answered once, and may be repeated after a crash at any point of it.
public indirect enum PrerequisiteCommand: Hashable, Sendable {
  /// A pod has at most one of these under way.
  case host(HostStep)
  case image(container: String, ImageRequest)
  case token(PodTokenRequest)
  case mount(MountRequest)
  case measure(MountRequest)
  case devices(DeviceRequest)
  case files(container: String, [VolumeEnvironmentFile])
}

/// One piece of work on the host, in the order of a pod's life.
public enum HostStep: Hashable, Sendable {
  case createSandbox(SandboxSpec)
  case attachNetwork(SandboxSpec, Sandbox)
  case writeVolumes(VolumeContents, Sandbox)
  case measureStorage(EphemeralStorageLimits)
  case remove(Part)

  /// The parts of a pod on its host, in the order of their removal.
  public enum Part: CaseIterable, Sendable {
    case containers
    case network
    case volumes
    case sandbox
  }

  public enum Outcome: Hashable, Sendable {
    case done
    /// The volumes are written, and there is something to tell of signals.
    case signalled([ChangeSignal.Outcome])
    case sandbox(Sandbox)
    case addresses([String])
    /// The pod uses more storage than it may; the text says where.
    case storageLimitExceeded(String)
    case failed(HostFailure)
  }
}

/// The answer to a `PrerequisiteCommand`, or news of it.
public indirect enum PrerequisiteEvent: Hashable, Sendable {
  case host(HostStep.Outcome)
  case pulling(container: String, ImageRequest, PullProgress)
  case image(container: String, ImageRequest, ImageOutcome)
  case token(PodTokenRequest, Result<IssuedToken, HostFailure>)
  case mounted(MountRequest, failure: HostFailure?)
  case measured(MountRequest, VolumeStats?)
  case devices(container: String, Result<ContainerEdits, HostFailure>)
  case files(container: String, Result<VolumeEnvironmentFile.Contents, HostFailure>)
}
