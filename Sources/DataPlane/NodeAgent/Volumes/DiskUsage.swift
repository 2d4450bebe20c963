import Linux
import NodeAgentCore

/// The disk usage of a set of directories. Measuring it blocks the thread.
struct DiskUsage {
  private(set) var bytes: Int64 = 0
  private(set) var inodes: Int64 = 0

  /// Mounts are not traversed, so an image's layers are not counted.
  init(of directories: [String]) {
    var counted: Set<UInt64> = []
    for directory in directories {
      // The directory may be missing or changing. The next measurement finds the rest.
      try? DirectoryWalk.visit(directory) { entry in
        let status = entry.status
        guard status.linkCount == 1 || counted.insert(status.inode).inserted else { return }
        bytes += Int64(clamping: status.allocatedBytes)
        inodes += 1
      }
    }
  }

  /// Measures the files that a container has written outside of volumes, and its logs.
  init(ofContainer name: String, in pod: PodDirectory) {
    let shared = PodLogFiles(pod).ownedLocation.map { ["\($0.directory)/\(name)"] } ?? []
    let bundle = ContainerBundle(pod, container: name)
    self.init(
      of: shared + [bundle.persistentLayerPath].compactMap(\.self) + [
        bundle.path,
        ContainerAttemptDirectory(pod: pod, container: name).path, "\(pod.path)/logs/\(name)",
      ])
  }

  /// Measures the pod's directory, logs and persistent layers.
  init(ofPod pod: PodDirectory) {
    let shared = PodLogFiles(pod).ownedLocation.map { [$0.directory] } ?? []
    let layers = ((try? ContainerAttemptDirectory.listDirectories(in: pod)) ?? []).compactMap {
      ContainerBundle(pod, container: $0.container).persistentLayerPath
    }
    self.init(of: shared + layers + [pod.path])
  }
}
