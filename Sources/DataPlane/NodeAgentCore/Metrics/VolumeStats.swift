import Base
import JSON
import Objects

/// The capacity and free space of a file system.
public struct VolumeStats: Hashable, Sendable {
  private let bytes: UsageAmounts
  /// Nil if a CSI driver does not report them.
  private let inodes: UsageAmounts?

  public struct UsageAmounts: Hashable, Sendable {
    let total: Int64
    let free: Int64
    let used: Int64

    public init(total: Int64, free: Int64, used: Int64? = nil) {
      (self.total, self.free, self.used) = (total, free, used ?? total - free)
    }
  }

  public init(bytes: UsageAmounts, inodes: UsageAmounts?) {
    self.bytes = bytes
    self.inodes = inodes
  }

  /// A description of the shortage; nil if at least 3% of both the space and the inodes are free.
  var shortage: String? {
    if bytes.total > 0, bytes.free < bytes.total / 33 {
      return "\(bytes.free >> 20) of \(bytes.total >> 20) MiB are free"
    }
    guard let inodes, inodes.total > 0, inodes.free < inodes.total / 33 else { return nil }
    return "\(inodes.free) of \(inodes.total) inodes are free"
  }

  /// Returns a stats/v1alpha1 FsStats.
  func json(at time: WallTime) -> JSONObject {
    var object = JSONObject()
    object["time"] = .string(time.rfc3339)
    let numbers: [(String, Int64?)] = [
      ("capacityBytes", bytes.total), ("availableBytes", bytes.free), ("usedBytes", bytes.used),
      ("inodes", inodes?.total), ("inodesFree", inodes?.free), ("inodesUsed", inodes?.used),
    ]
    for (name, number) in numbers { object[name] = number.map { .number($0) } }
    return object
  }

  /// Returns the series `kubelet_volume_stats_*`, once for each claim that the pods use. `measure`
  /// reads a host path, and returns nil if that fails.
  public static func metricsText(of pods: [RunningPod], measure: (String) -> VolumeStats?) -> String
  {
    var rows: [MetricsWriter.LabeledSubject<VolumeStats>] = []
    var seen: Set<[String: String]> = []
    for pod in pods {
      for claim in Set(pod.claimVolumes.values).sorted() {
        let labels = ["namespace": pod.name.namespace, "persistentvolumeclaim": claim]
        guard seen.insert(labels).inserted,
          let stats = pod.claimStats[claim] ?? pod.claimPaths[claim].flatMap(measure)
        else { continue }
        rows.append(MetricsWriter.LabeledSubject(stats, labels))
      }
    }
    var writer = MetricsWriter()
    func addVolumeMetric(_ name: String, _ help: String, _ value: (VolumeStats) -> Int64?) {
      writer.addMetric("kubelet_volume_stats_" + name, help, of: rows, value)
    }
    addVolumeMetric("capacity_bytes", "Capacity of the volume, in bytes.") { $0.bytes.total }
    addVolumeMetric("available_bytes", "Available bytes in the volume.") { $0.bytes.free }
    addVolumeMetric("used_bytes", "Used or reserved bytes in the volume.") { $0.bytes.used }
    addVolumeMetric("inodes", "Total inodes in the volume.") { $0.inodes?.total }
    addVolumeMetric("inodes_free", "Free inodes in the volume.") { $0.inodes?.free }
    addVolumeMetric("inodes_used", "Used inodes in the volume.") { $0.inodes?.used }
    return writer.text
  }
}
