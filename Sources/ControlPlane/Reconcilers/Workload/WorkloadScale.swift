import Definitions
import JSON
import Objects
import Planning

/// What the scale subresource of a workload tells: how many pods it wants, and which are its own.
struct WorkloadScale {
  /// The object says here how many it wants.
  let path: MemberPath
  let replicas: Int64
  /// It is nil where the object has no valid selector.
  let selector: LabelSelector?

  private static let usualPath = MemberPath(".spec.replicas")

  /// Returns nil for a custom object whose version has no scale subresource.
  init?(of object: StoredObject, in view: ClusterView) {
    guard let kind = object.objectKey?.kind, kind.isCustom else {
      (path, selector) = (Self.usualPath, LabelSelector(ofWorkload: object))
      replicas = object.json["spec"]?.count("replicas") ?? 1
      return
    }
    guard let custom = view.types[kind]?.kind(of: object.json)?.custom,
      let paths = custom.version.scale
    else { return nil }
    let json = custom.read(object.json)
    path = paths.wanted
    replicas = min(max(path.value(in: json)?.int64 ?? 0, 0), Int64(Int32.max))
    selector = paths.selector?.value(in: json)?.string.flatMap { text in
      do throws(LabelSelectorError) {
        return text.isEmpty ? nil : try LabelSelector(parsing: text)
      } catch {
        return nil
      }
    }
  }
}
