public import Base
public import JSON

/// The devices that a host's Container Device Interface (CDI) files describe.
public struct CDISpecs: Sendable {
  /// A definition in a later directory replaces one in an earlier directory.
  public static let directories = ["/etc/cdi", "/var/run/cdi"]

  /// The definitions by qualified name, such as `vendor.com/gpu=0`.
  private var devices: [String: [DeviceDefinition]] = [:]
  private var unreadable: [String] = []

  private struct DeviceDefinition {
    let directory: String
    let file: String
    /// The edits that apply to all devices of the file.
    let sharedEdits: JSONValue?
    let deviceEdits: JSONValue?
  }

  public init() {}

  /// Adds a file in JSON or YAML. Files must be added in the order of `directories`.
  public mutating func addSpecFile(_ bytes: Bytes, file name: String, in directory: String) {
    let file = "\(directory)/\(name)"
    guard let spec = try? YAMLDocument.documents(in: bytes).first?.value,
      let kind = spec["kind"]?.string
    else { return unreadable.append(file) }
    for device in spec["devices"]?.array ?? [] {
      // In YAML, a name such as 0 is a number unless it is quoted.
      guard let name = device["name"].map({ $0.string ?? $0.text() }) else { continue }
      let definition = DeviceDefinition(
        directory: directory, file: file, sharedEdits: spec["containerEdits"],
        deviceEdits: device["containerEdits"])
      let conflicts = devices["\(kind)=\(name)"]?.filter { $0.directory == directory } ?? []
      devices["\(kind)=\(name)"] = conflicts + [definition]
    }
  }

  public func containerEdits(for names: [String]) throws(HostOperationError) -> ContainerEdits {
    var edits = ContainerEdits()
    var files: Set<String> = []
    for name in names {
      guard let definitions = devices[name], let definition = definitions.first else {
        let hint = unreadable.first.map { "; \($0) is not a valid CDI file" } ?? ""
        throw HostOperationError(
          "the CDI device \(name) is not defined in "
            + Self.directories.joined(separator: " or ") + hint)
      }
      guard definitions.count == 1 else {
        throw HostOperationError(
          "the CDI device \(name) is defined in both \(definition.file) and \(definitions[1].file)")
      }
      let isFirstOfFile = files.insert(definition.file).inserted
      for value in (isFirstOfFile ? [definition.sharedEdits] : []) + [definition.deviceEdits] {
        edits.append(
          try ContainerEdits(
            JSONReader<HostOperationError>(value, path: "\(definition.file): containerEdits")))
      }
    }
    return edits
  }
}

extension HostOperationError: JSONReaderError {
  public init(path: String, expected: String) { self.init("\(path): expected \(expected)") }
}
