import Base
import ClusterCore
import CommandKit
public import EventLoop
import JSON
public import Objects

/// Provides the findings of `keelson status` to `keelson why`.
public struct ObjectHealthQuery: Sendable {
  private var health: ClusterHealth?

  /// The kinds of object that a finding can affect.
  public static let kinds: [Kind] = [
    .node, .pod, .service, .ingress, .persistentVolumeClaim, .deployment,
  ]

  /// Without a cluster in `directory`, there are no findings.
  public init(directory: String?, loop: EventLoop) async {
    guard let directory = try? directory.map({ try ClusterDirectory($0) }),
      let plan = try? ClusterPlan.read(directory)
    else { return }
    health = try? await ClusterObserver(plan: plan, directory: directory, loop: loop).health()
  }

  public func findingLines(about object: StoredObject) -> [String] {
    let findings = health?.findings(
      about: object.objectKey?.kind.name.lowercased() ?? "", namespace: object.meta.namespace,
      name: object.meta.name, node: object.json["spec"]?["nodeName"]?.string ?? "",
      claims: object.pod?.claims ?? [])
    return (findings ?? []).map {
      "'keelson status' reports \($0.id.rawValue): \($0.message); "
        + $0.fix.split(byte: "\n").joined(separator: "; ") + "."
    }
  }
}
