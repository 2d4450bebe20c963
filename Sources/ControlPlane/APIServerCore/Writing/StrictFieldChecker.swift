import Base
import JSON
import Objects

/// Finds the errors of strict decoding, in Kubernetes' order and with its messages
/// (sigs.k8s.io/json): unknown fields and duplicate members.
///
/// It scans the text again, because a parsed object has lost both. Use it only for bodies that are
/// known to have such errors. The text must be valid JSON.
struct StrictFieldChecker {
  private let text: [UInt8]
  private let isPatch: Bool
  private var offset = 0
  private var path: [PathComponent] = []
  private var errors: [String] = []
  /// The hashes of the reported errors. A path is formatted only once it is known to be new,
  /// because a body may repeat a member below a very long name many times.
  private var reported: Set<Int> = []

  /// One path component, such as `spec`, `.containers` or `[0]`.
  private struct PathComponent {
    let text: String
    /// The hash of the path up to and including this component.
    let hash: Int
  }

  /// The maximum number of errors that Kubernetes reports.
  private static let errorsMax = 100

  enum ExpectedType {
    case type(FieldType)
    /// Any value that the decoder reads generically. Only duplicate members are reported.
    case free
    /// A value with a custom decoder. Nothing is reported.
    case opaque
    case patch
    case operation
  }

  static func errors(in text: Bytes, as shape: ExpectedType) -> [String] {
    let isPatch = if case .patch = shape { true } else { false }
    var fields = StrictFieldChecker(text: text.array, isPatch: isPatch)
    fields.readValue(shape)
    return fields.errors
  }

  /// Returns the errors of an object whose original text is not available. The errors are ordered
  /// by member name, because Kubernetes re-encodes such an object with sorted members.
  static func errors(in object: JSONObject, type: TypeSchema) -> [String] {
    errors(in: Bytes(JSONValue.object(object).sorted.text()), as: .type(.object(type.name)))
  }

  // MARK: - Values

  private mutating func readValue(_ shape: ExpectedType) {
    skipSpace()
    switch byte {
    case UInt8(ascii: "{"): readObject(shape)
    case UInt8(ascii: "["): readArray(shape)
    case UInt8(ascii: "\""): _ = readString()
    default:
      while let byte, !",]} \t\r\n".utf8.contains(byte) { offset += 1 }
    }
  }

  private mutating func readObject(_ shape: ExpectedType) {
    var names: Set<Bytes> = []
    offset += 1
    while true {
      skipSpace()
      if byte == UInt8(ascii: ",") {
        offset += 1
        skipSpace()
      }
      guard byte == UInt8(ascii: "\"") else { break }
      let name = readString()
      skipSpace()
      offset += 1
      pushPathComponent(path.isEmpty ? name : ".\(name)")
      if let member = shape.memberType(name) {
        if !shape.isOpaque, !names.insert(Bytes(name)).inserted { recordError("duplicate") }
        readValue(member)
      } else {
        recordError("unknown")
        readValue(.opaque)
      }
      path.removeLast()
    }
    offset += 1
  }

  private mutating func readArray(_ shape: ExpectedType) {
    offset += 1
    var index = 0
    while true {
      skipSpace()
      if byte == UInt8(ascii: ",") { offset += 1 }
      skipSpace()
      guard let byte, byte != UInt8(ascii: "]") else { break }
      pushPathComponent("[\(index)]")
      readValue(shape.element)
      path.removeLast()
      index += 1
    }
    offset += 1
  }

  private mutating func pushPathComponent(_ text: String) {
    path.append(
      PathComponent(text: text.truncated(), hash: Self.pathHash(path.last?.hash ?? 0, text)))
  }

  private static func pathHash(_ parent: Int, _ text: String) -> Int {
    var hasher = Hasher()
    hasher.combine(parent)
    hasher.combine(text)
    return hasher.finalize()
  }

  private mutating func recordError(_ problem: String) {
    guard errors.count < Self.errorsMax,
      reported.insert(Self.pathHash(path.last?.hash ?? 0, problem)).inserted
    else { return }
    let fieldPath = path.map(\.text).joined()
    errors.append("\(isPatch ? "json patch " : "")\(problem) field \"\(fieldPath)\"")
  }

  // MARK: - Bytes

  private var byte: UInt8? { offset < text.count ? text[offset] : nil }

  private mutating func skipSpace() {
    while let byte, [0x20, 0x09, 0x0A, 0x0D].contains(byte) { offset += 1 }
  }

  private mutating func readString() -> String {
    let start = offset
    offset += 1
    while let byte, byte != UInt8(ascii: "\"") {
      offset += byte == UInt8(ascii: "\\") ? 2 : 1
    }
    offset = min(offset + 1, text.count)
    var duplicates: [String] = []
    // The text was parsed before, so this cannot fail.
    let value = try? JSONValue(parsing: Bytes(Array(text[start..<offset])), duplicates: &duplicates)
    return value?.string ?? ""
  }
}

extension StrictFieldChecker.ExpectedType {
  fileprivate var isOpaque: Bool {
    if case .opaque = self { true } else { false }
  }

  /// Returns the expected type of an object member, or nil if the member is unknown.
  fileprivate func memberType(_ name: String) -> Self? {
    switch self {
    case .type(.object(let type)):
      guard let type = Schema.kubernetes.type(type), type.jsonForm == .fields else {
        return .opaque
      }
      return type.field(name).map { .type($0.type) }
    case .type(.map(let element)): return .type(element)
    case .type, .opaque, .patch: return .opaque
    case .free: return .free
    case .operation:
      switch name {
      case "op", "path", "from": return .opaque
      case "value": return .free
      default: return nil
      }
    }
  }

  fileprivate var element: Self {
    switch self {
    case .type(.list(let element)): .type(element)
    case .free: .free
    case .patch: .operation
    case .type, .opaque, .operation: .opaque
    }
  }
}
