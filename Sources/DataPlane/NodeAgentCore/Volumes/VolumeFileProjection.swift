import Base
import JSON
import Objects

/// A source of files that the node writes to a volume (core/v1 VolumeProjection). A `configMap`,
/// `secret` or `downwardAPI` volume is a projected volume with a single source.
enum VolumeFileProjection: Hashable, Sendable {
  case entries(ConfigMapOrSecretSource)
  /// A field or resource of the pod. `item` is the DownwardAPIVolumeFile at the path `field`.
  case downward(FileInfo, item: JSONValue, field: String)
  case token(FileInfo, PodTokenRequest)

  struct FileInfo: Hashable, Sendable {
    var path: String
    var mode: UInt32
    var owner: UInt32 = 0
  }

  struct ConfigMapOrSecretSource: Hashable, Sendable {
    let source: ObjectKey
    let isOptional: Bool
    /// If empty, every entry becomes a file that is named after its key, with `mode`.
    let items: [KeyToFileMapping]
    let mode: UInt32
  }

  struct KeyToFileMapping: Hashable, Sendable {
    let key: String
    let fileInfo: FileInfo
  }

  /// Throws `.unavailable` if a source is missing. `cache` holds rendered files by field path.
  func projectedFiles(
    sources: [ObjectKey: [String: Bytes]], tokens: [PodTokenRequest: String],
    fields: PodFieldResolver, cache: inout [String: Bytes]
  ) throws(PodError) -> [(FileInfo, Bytes)] {
    switch self {
    case .entries(let entries): return try entries.projectedFiles(sources[entries.source])
    case .downward(let fileInfo, let item, let field):
      let path = CoreV1.DownwardAPIVolumeFile(value: item).fieldRef?.fieldPath
      if let path, let bytes = cache[path] { return [(fileInfo, bytes)] }
      let bytes = Bytes(try fields.downwardAPIText(ofFile: PodReader(item, path: field)))
      if let path { cache[path] = bytes }
      return [(fileInfo, bytes)]
    case .token(let fileInfo, let request):
      guard let token = tokens[request] else {
        throw .unavailable(
          "no token has been issued yet for service account \"\(request.account)\"")
      }
      return [(fileInfo, Bytes(token))]
    }
  }
}

extension VolumeFileProjection.ConfigMapOrSecretSource {
  /// Returns the files for the entries of a ConfigMap or Secret. `values` is nil if it is missing.
  fileprivate func projectedFiles(
    _ values: [String: Bytes]?
  ) throws(PodError) -> [(VolumeFileProjection.FileInfo, Bytes)] {
    let isSecret = source.kind == .secret
    guard let values else {
      if isOptional { return [] }
      throw .unavailable("\(isSecret ? "secret" : "configmap") \"\(source.name)\" not found")
    }
    guard !items.isEmpty else {
      return values.sorted { $0.key < $1.key }.compactMap { key, bytes in
        VolumePath.normalizedProjectedPath(key).map {
          (VolumeFileProjection.FileInfo(path: $0, mode: mode), bytes)
        }
      }
    }
    if !isOptional, let missing = items.first(where: { values[$0.key] == nil }) {
      throw .unavailable(
        isSecret
          ? "references non-existent secret key: \(missing.key)"
          : "configmap references non-existent config key: \(missing.key)")
    }
    return items.compactMap { item in values[item.key].map { (item.fileInfo, $0) } }
  }
}
