import Base
import Cryptography
import EventLoop
import Linux
import NodeAgentCore

/// Watches the directory of static pod manifests. Use it only on the loop's thread.
final class StaticPodManifestWatcher {
  private let path: String
  private let node: String
  private let logger: Logger
  private let onChange: ([StaticPod]) -> Void
  private var watch: DirectoryWatchSource?
  private var timer: RepeatingTimer?
  /// The pods by file name. An invalid file keeps its last pod, so that a typo stops no pod.
  private var pods: [String: StaticPod] = [:]
  private var reportedErrors: [String: String] = [:]

  /// The polling interval, which detects a directory that is created later and changed link
  /// targets. It corresponds to the kubelet's `--file-check-frequency`.
  private static let interval = Duration.seconds(20)
  private static let fileExtensions = [".yaml", ".yml", ".json"]
  private static let fileBytesMax: UInt64 = 1 << 20

  init(
    _ path: String, node: String, loop: EventLoop, logger: Logger,
    onChange: @escaping ([StaticPod]) -> Void
  ) throws(Errno) {
    self.path = path
    self.node = node
    self.logger = logger
    self.onChange = onChange
    watch = try DirectoryWatchSource(loop: loop) { [weak self] _ in self?.reload() }
    timer = loop.scheduleRepeating(every: Self.interval) { [weak self] in self?.reload() }
    reload()
  }

  func close() {
    watch?.close()
    timer?.cancel()
  }

  private func reload() {
    var names: [String] = []
    do throws(Errno) {
      _ = try watch?.addWatch(path)
      names = try Files.list(path).sorted()
    } catch {
      guard error == .notFound else { return reportError(file: "", "\(error)") }
    }
    // Skip editor backup files, whose names start with a dot or have another extension.
    names = names.filter {
      !$0.hasPrefix(bytes: ".") && Self.fileExtensions.contains(where: $0.hasSuffix)
    }
    pods = pods.filter { names.contains($0.key) }
    var distinct: [StaticPod] = []
    for name in names {
      guard let pod = readPod(name) ?? pods[name] else { continue }
      pods[name] = pod
      if distinct.contains(where: { StaticPod.haveSamePodName($0.uid, pod.uid) }) {
        reportError(file: name, "another manifest file already defines a pod with the same name")
      } else {
        distinct.append(pod)
      }
    }
    onChange(distinct)
  }

  private func readPod(_ name: String) -> StaticPod? {
    do {
      let status = try Files.status("\(path)/\(name)")
      guard status.kind == .file, status.size <= Self.fileBytesMax else {
        reportError(file: name, "the manifest must be a regular file of at most 1 MiB")
        return nil
      }
      return try StaticPod(manifest: try Files.read("\(path)/\(name)"), node: node) {
        Hex.encode(Digest.hash($0, .sha256).prefix(8))
      }
    } catch {
      reportError(file: name, (error as? StaticPod.ManifestError)?.message ?? "\(error)")
      return nil
    }
  }

  /// Logs a persistent error only once.
  private func reportError(file name: String, _ reason: String) {
    guard reportedErrors.updateValue(reason, forKey: name) != reason else { return }
    logger.warn("ignoring a static pod manifest", ["file": "\(path)/\(name)", "error": reason])
  }
}
