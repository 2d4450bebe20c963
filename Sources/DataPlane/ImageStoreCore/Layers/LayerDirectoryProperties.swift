public import Base
import JSON

/// The properties of an unpacked layer's directories that lstat(2) does not report.
public struct LayerDirectoryProperties: Equatable, Sendable {
  /// The keys contain no symbolic links. A directory without a key has the default properties.
  public let properties: [TarPath: DirectoryProperties]

  public struct DirectoryProperties: Equatable, Sendable {
    /// Whether the tar has entries in the directory, but no entry for the directory itself.
    public var isImplicit = false
    public var isOpaque = false
    public var hasWhiteouts = false
    public var attributes: [Bytes: Bytes] = [:]

    public init() {}
  }

  public init(_ properties: [TarPath: DirectoryProperties]) {
    self.properties = properties.filter { $0.value != DirectoryProperties() }
  }

  public init(decoding bytes: Bytes, file: String) throws(ImageError) {
    let damaged = ImageError.malformed(file, reason: "it is damaged; delete it and try again")
    let document = try? JSONValue(parsing: bytes, options: JSONOptions(bytesMax: bytes.count))
    guard let records = document?.array else { throw damaged }
    var all: [TarPath: DirectoryProperties] = [:]
    for record in records {
      guard let path = record["path"]?.string.flatMap(Base64.decode) else { throw damaged }
      var found = DirectoryProperties()
      found.isImplicit = record["implicit"]?.bool == true
      found.isOpaque = record["opaque"]?.bool == true
      found.hasWhiteouts = record["whiteouts"]?.bool == true
      let (names, values) = (record.stringArrayField("names"), record.stringArrayField("values"))
      for (name, value) in zip(names.map(Base64.decode), values.map(Base64.decode)) {
        guard let name, let value else { throw damaged }
        found.attributes[name] = value
      }
      all[TarPath(bytes: path)] = found
    }
    properties = all
  }

  public subscript(path: TarPath) -> DirectoryProperties {
    properties[path] ?? DirectoryProperties()
  }

  public var encoded: Bytes {
    let records = properties.keys.sorted().map { path -> JSONValue in
      let found = self[path]
      let attributes = found.attributes.sorted { $0.key < $1.key }
      return [
        "path": .string(Base64.encode(path.bytes)), "implicit": .bool(found.isImplicit),
        "opaque": .bool(found.isOpaque), "whiteouts": .bool(found.hasWhiteouts),
        "names": JSONValue(strings: attributes.map { Base64.encode($0.key) }),
        "values": JSONValue(strings: attributes.map { Base64.encode($0.value) }),
      ]
    }
    return Bytes(JSONValue.array(records).text())
  }
}
