import Base
import JSON
import Objects

/// A signal that a container gets whenever its mounted ConfigMap or Secret files change.
public struct VolumeChangeSignal: Hashable, Sendable {
  public let container: String
  /// The signal name as the user wrote it, which may be invalid.
  public let signal: String
  /// The volumes whose changes the container sees.
  public let volumes: [String]

  /// The pod's annotation: `SIGHUP` for all containers, or `web=SIGHUP,logs=SIGUSR1`.
  public static let annotation = "keelson.dev/signal-on-change"

  /// The result of an attempt to send the signal. An invalid signal always fails.
  public enum DeliveryResult: Hashable, Sendable {
    case sent(VolumeChangeSignal)
    case failed(VolumeChangeSignal, cause: String)
  }

  /// Parses a pod's annotation, without throwing, because a mistake must not stop a running pod.
  /// `configurationVolumes` names the volumes with files from a ConfigMap or Secret.
  static func parseSignals(of pod: CoreV1.Pod, configurationVolumes: Set<String>)
    -> [VolumeChangeSignal]
  {
    guard let text = pod.metadata.annotations[annotation] else { return [] }
    var mounted: [String: [String]] = [:]
    for container in pod.spec.initContainers + pod.spec.containers {
      // A subPath mount is not updated after the container starts.
      let fullMounts = container.volumeMounts.filter {
        $0.subPath.isEmpty && $0.subPathExpr.isEmpty
      }
      let volumes = fullMounts.map(\.name).filter(configurationVolumes.contains)
      if !volumes.isEmpty { mounted[container.name] = volumes }
    }
    var signals: [String: String] = [:]
    var common: String?
    for entry in text.filter({ !$0.isWhitespace }).split(byte: ",") {
      let parts = entry.split(byte: "=", maxSplits: 1).map(String.init)
      if parts.count == 2 {
        signals[parts[0]] = parts[1]
      } else if common == nil {
        common = String(entry)
      }
    }
    if let common { signals.merge(mounted.mapValues { _ in common }) { specific, _ in specific } }
    return signals.sorted { $0.key < $1.key }.map {
      VolumeChangeSignal(container: $0.key, signal: $0.value, volumes: mounted[$0.key] ?? [])
    }
  }
}

extension VolumeChangeSignal.DeliveryResult {
  var event: EventMessage {
    switch self {
    case .sent(let request):
      .normal(
        "Signalled",
        "Sent \(request.signal) to container \(request.container) because its mounted files changed",
        container: request.container)
    case .failed(let request, let cause):
      .warning(
        "FailedSignal", "Cannot send \(request.signal) to container \(request.container): \(cause)",
        container: request.container)
    }
  }
}
