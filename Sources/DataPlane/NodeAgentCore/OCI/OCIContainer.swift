public import ImageStoreCore

/// A container's image, security settings, mounts and resources.
public struct OCIContainer: Hashable, Sendable {
  /// The image as specified in the pod.
  public var imageName: String
  public var image: UnpackedImage
  /// The `Sandbox.id` that the container belongs to. Init containers run again in a new sandbox.
  public var sandboxID = ""
  /// The OCI runtime, as an absolute path or as a name to find in PATH.
  public var runtime = RuntimeHandlers.runc
  public var security = ContainerSecurityContext()
  public var mounts: [VolumeMount] = []
  /// The block volumes. Each target is the path of the device file.
  public var blockDevices: [VolumeMount] = []
  public var edits = ContainerEdits()
  public var options = ContainerAnnotationOptions()
  /// The limit in bytes for each size of huge pages.
  public var hugePages: [Int64: Int64] = [:]
  /// The only field that may change while an attempt runs.
  public var resources = ContainerResources()
  /// The container's share of the pod-level memory request, which counts toward its OOM score.
  public var sharedMemoryBytes: Int64 = 0
  public var console = ContainerConsole()
  /// The stop signal, by name or number; empty for SIGTERM.
  public var stopSignal = ""
  /// The file in the container that provides its termination message; empty for none.
  public var terminationMessagePath = ""
  /// Whether `terminationMessagePolicy` is `FallbackToLogsOnError`.
  public var fallsBackToLogs = false
  /// The container whose processes an ephemeral container sees; empty for none.
  public var target = ""

  public init(imageName: String, image: UnpackedImage) {
    self.imageName = imageName
    self.image = image
  }
}

/// A container's `stdin`, `stdinOnce` and `tty`.
public struct ContainerConsole: Hashable, Sendable {
  public var hasInput = false
  public var closesInputOnce = false
  public var isTerminal = false

  public init() {}
}
