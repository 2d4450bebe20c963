import Base
import JSON

/// The files of the directory `schema`, which `EmbedPlugin` embeds. They are parsed at run time,
/// because the same tables would take minutes to compile as expressions.
enum EmbeddedSchemaFiles {
  static var resources: ArraySlice<UInt8> { fileContents("resources.txt") }
  static var types: ArraySlice<UInt8> { fileContents("types.txt") }
  static var descriptions: ArraySlice<UInt8> { fileContents("descriptions.txt") }

  private static func fileContents(_ name: String) -> ArraySlice<UInt8> {
    Array(embeddedFiles[name, default: ""].utf8)[...]
  }
}

/// A parser for the embedded schema, whose format `schema/types.txt` describes. Invalid text is a
/// programmer error.
enum SchemaReader {
  static func nonCommentLines(_ text: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] {
    text.split(separator: UInt8(ascii: "\n")).filter { $0.first != UInt8(ascii: "#") }
  }

  /// The words of each line. The first word of an indented line is empty.
  static func wordsByLine(_ text: ArraySlice<UInt8>) -> some Sequence<[ArraySlice<UInt8>]> {
    nonCommentLines(text).lazy.map {
      $0.split(separator: UInt8(ascii: " "), omittingEmptySubsequences: false)
    }
  }

  static func parseTypes(of text: ArraySlice<UInt8>) -> [TypeSchema] {
    var types: [TypeSchema] = []
    var head: [ArraySlice<UInt8>] = []
    var fields: [FieldSchema] = []
    for words in wordsByLine(text) {
      if words[0].isEmpty {
        fields.append(parseField(words))
      } else {
        if !head.isEmpty { types.append(parseType(head, fields, number: types.count)) }
        head = words
        fields = []
      }
    }
    types.append(parseType(head, fields, number: types.count))
    return types
  }

  private static func parseType(_ words: [ArraySlice<UInt8>], _ fields: [FieldSchema], number: Int)
    -> TypeSchema
  {
    var kinds: [String] = []
    var form = TypeSchema.JSONForm.fields
    var isAtomic = false
    var isPublished = true
    var hasProtobuf = true
    var embedded: [TypeSchema.EmbeddedMessage] = []
    var unions: [TypeSchema.Union] = []
    for word in words.dropFirst() {
      let (name, value) = parseOption(word)
      switch name {
      case "kind": kinds.append(value)
      case "atomic": isAtomic = true
      case "unpublished": isPublished = false
      case "noproto": hasProtobuf = false
      case "form":
        guard let known = TypeSchema.JSONForm(rawValue: value) else {
          trapOnUnknownWord("form", word)
        }
        form = known
      case "embed":
        let parts = value.split(byte: ":")
        guard parts.count == 2, let number = Int(parts[0]) else {
          trapOnUnknownWord("embedding", word)
        }
        embedded.append(TypeSchema.EmbeddedMessage(number: number, type: String(parts[1])))
      case "union": unions.append(parseUnion(value))
      default: trapOnUnknownWord("option", word)
      }
    }
    return TypeSchema(
      name: string(words[0]), number: UInt16(number), kinds: kinds, form: form, isAtomic: isAtomic,
      isPublished: isPublished, hasProtobuf: hasProtobuf,
      fields: fields.sorted { $0.name.compareBytes(to: $1.name) < 0 },
      embedded: embedded, unions: unions)
  }

  private static func parseUnion(_ text: String) -> TypeSchema.Union {
    let parts = text.split(byte: ":")
    let members = parts[1].split(byte: ",").map { member in
      let pair = member.split(byte: ">")
      return TypeSchema.Union.Member(field: String(pair[0]), value: String(pair[1]))
    }
    return TypeSchema.Union(discriminator: String(parts[0]), members: members)
  }

  private static func parseField(_ words: [ArraySlice<UInt8>]) -> FieldSchema {
    var options = FieldOptions()
    for (index, word) in words.enumerated().dropFirst(4) {
      let (name, value) = parseOption(word)
      switch name {
      case "required": options.isRequired = true
      case "pointer": options.isPointer = true
      case "omitempty": options.omitsEmpty = true
      case "omitzero": options.omitsZero = true
      case "list": options.list = value
      case "keys": options.keys = splitAtCommas(value)
      case "patch": options.patch = parsePatchStrategy(value)
      case "mergekey": options.mergeKey = value
      case "struct": options.isAtomic = value == "atomic"
      case "wire": options.wireType = value
      case "default": options.defaultValue = parseJSON(value)
      case "enum":
        // `enum` is always the last option, because its values may contain spaces.
        let rest = words[index...].joined(separator: [UInt8(ascii: " ")])
        options.allowed = string(ArraySlice(rest)).dropFirst("enum=".count)
          .split(byte: "|", omittingEmptySubsequences: false).map(String.init)
        return options.makeFieldSchema(words)
      default: trapOnUnknownWord("option", word)
      }
    }
    return options.makeFieldSchema(words)
  }

  private struct FieldOptions {
    var isRequired = false
    var isPointer = false
    var omitsEmpty = false
    var omitsZero = false
    var list: String?
    var keys: [String] = []
    var patch = FieldSchema.PatchStrategy()
    var mergeKey: String?
    var isAtomic: Bool?
    var wireType: String?
    var defaultValue: JSONValue?
    var allowed: [String] = []

    func makeFieldSchema(_ words: [ArraySlice<UInt8>]) -> FieldSchema {
      FieldSchema(
        name: string(words[1]), type: parseFieldType(words[2]),
        wire: parseProtobufLocation(string(words[3])), wireType: wireType, isRequired: isRequired,
        isPointer: isPointer, omitsEmpty: omitsEmpty, omitsZero: omitsZero,
        list: list.map(listKind), isAtomic: isAtomic, patch: patch, mergeKey: mergeKey,
        defaultValue: defaultValue, allowed: allowed)
    }

    private func listKind(_ name: String) -> FieldSchema.ListKind {
      switch name {
      case "atomic": .atomic
      case "set": .set
      case "map": .map(keys: keys)
      default: preconditionFailure("schema: unknown kind of list \(name)")
      }
    }
  }

  private static func parseProtobufLocation(_ text: String) -> FieldSchema.ProtobufLocation {
    if text == "envelope" { return .envelope }
    if text == "-" { return .none }
    let numbers = text.split(byte: ".").map { part in
      guard let number = Int(part) else { preconditionFailure("schema: no number: \(text)") }
      return number
    }
    return numbers.count == 1 ? .number(numbers[0]) : .nested(numbers)
  }

  private static func parseFieldType(_ text: ArraySlice<UInt8>) -> FieldType {
    if text.starts(with: "[]".utf8) { return .list(parseFieldType(text.dropFirst(2))) }
    if text.starts(with: "map[]".utf8) { return .map(parseFieldType(text.dropFirst(5))) }
    let name = string(text)
    switch name {
    case "string": return .string
    case "bytes": return .bytes
    case "int32": return .int32
    case "int64": return .int64
    case "double": return .double
    case "boolean": return .boolean
    case "any": return .any
    default: return .object(name)
    }
  }

  private static func parsePatchStrategy(_ text: String) -> FieldSchema.PatchStrategy {
    var strategy = FieldSchema.PatchStrategy()
    for name in splitAtCommas(text) {
      switch name {
      case "merge": strategy.merges = true
      case "retainKeys": strategy.retainsKeys = true
      case "replace": strategy.replaces = true
      default: preconditionFailure("schema: unknown patch strategy \(name)")
      }
    }
    return strategy
  }

  private static func parseJSON(_ text: String) -> JSONValue {
    switch text {
    case "\"\"": return ""
    case "{}": return [:]
    default:
      do {
        return try JSONValue(parsing: Bytes(text))
      } catch {
        preconditionFailure("schema: a default is no JSON: \(text)")
      }
    }
  }

  // MARK: - Words

  /// Parses `name=value`, or a name without a value.
  static func parseOption(_ word: ArraySlice<UInt8>) -> (name: String, value: String) {
    guard let separator = word.firstIndex(of: UInt8(ascii: "=")) else { return (string(word), "") }
    return (string(word[..<separator]), string(word[(separator + 1)...]))
  }

  static func splitAtCommas(_ text: String) -> [String] { text.split(byte: ",").map(String.init) }

  static func string(_ bytes: ArraySlice<UInt8>) -> String {
    String(decoding: bytes, as: UTF8.self)
  }

  static func trapOnUnknownWord(_ what: String, _ word: ArraySlice<UInt8>) -> Never {
    preconditionFailure("schema: unknown \(what) in \(string(word))")
  }
}
