public import Base
import JSON
import Objects

/// The location and the limits of a pod's container logs. The node agent saves them in the pod
/// directory, where the pod supervisor reads them.
public struct PodLogSettings: Hashable, Sendable {
  public var rotation = LogRotation()
  /// Nil if the logs are stored in the pod directory.
  public var location: Location?

  /// A pod's directory below `--pod-logs-dir`, which several nodes of a host can share.
  public struct Location: Hashable, Sendable {
    /// For example, `/var/log/pods/NAMESPACE_POD_UID`.
    public let directory: String
    /// The path of the pod directory. Pods of different clusters can have the same name and UID.
    public let owner: String
    /// `POD_NAMESPACE_`, the start of the names of the pod's links in `/var/log/containers`.
    public let linkPrefix: String
  }

  fileprivate static let nameBytesMax = 255
  private static let format = "keelson.pod-logging/1"

  public init() {}

  public var encoded: Bytes {
    let location = location.map { location -> JSONValue in
      [
        "directory": .string(location.directory), "owner": .string(location.owner),
        "linkPrefix": .string(location.linkPrefix),
      ]
    }
    return encodeStateFile(
      format: Self.format,
      [
        "maxSize": .integer(rotation.fileBytesMax), "maxFiles": .integer(rotation.filesMax),
        "location": location,
      ])
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    let file = try StateFileReader(bytes, format: Self.format)
    rotation.fileBytesMax = try file["maxSize"].integer(in: 1...Int64.max)
    rotation.filesMax = Int(try file["maxFiles"].readBoundedInteger(from: 2))
    guard let reader = file.optionalMember("location") else { return }
    location = Location(
      directory: try reader["directory"].string(), owner: try reader["owner"].string(),
      linkPrefix: try reader["linkPrefix"].string())
  }
}

extension PodLogSettings.Location {
  /// Returns nil if the Pod object has no name or namespace that can be part of a file name. A pod
  /// name that is too long for a file name is truncated.
  public init?(ofPod object: Bytes, uid: String, in root: String, owner: String) {
    let metadata = CoreV1.Pod(value: try? JSONValue(parsing: object)).metadata
    let (name, namespace) = (metadata.name, metadata.namespaceOrDefault)
    let bytesLeft = PodLogSettings.nameBytesMax - "\(namespace)__\(uid)".utf8.count
    let isPrintable = (name + namespace).utf8.allSatisfy {
      (0x21...0x7E).contains($0) && $0 != UInt8(ascii: "/")
    }
    guard !name.isEmpty, isPrintable, bytesLeft > 0 else { return nil }
    self.init(
      directory: "\(root)/\(namespace)_\(name.prefix(bytesLeft))_\(uid)", owner: owner,
      linkPrefix: String("\(name)_\(namespace)_".prefix(Self.linkStemBytesMax)))
  }

  private static let linkStemBytesMax = PodLogSettings.nameBytesMax - ".log".utf8.count

  /// The log file of one attempt. Attempts count from 1, and files from 0, like `restartCount`.
  public func logFilePath(container: String, attempt: Int) -> String {
    "\(directory)/\(container)/\(attempt - 1).log"
  }

  /// The name of a container's link in `/var/log/containers`, truncated as by the kubelet.
  public func linkName(container: String, id: String) -> String {
    "\(linkPrefix)\(container)-\(id)".prefix(Self.linkStemBytesMax) + ".log"
  }
}
