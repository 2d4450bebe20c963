public import Base

/// The bounds and the dialect of a YAML reader.
public struct YAMLOptions: Hashable, Sendable {
  /// Sequences and mappings within each other: 1 allows a flat one.
  public var depthMax: Int
  /// Bytes of the whole text.
  public var bytesMax: Int
  /// Values of one document once its aliases are replaced by what they name: a bound against texts
  /// that grow without end.
  public var valuesMax: Int
  /// The number of bytes that the aliases of all documents together may add.
  public var aliasBytesMax = 3 << 20
  public var dialect = Dialect.kubectl

  public enum Dialect: Hashable, Sendable {
    case kubectl
    /// A plain word such as `Y`, `022` or `8.0` stays a text, since its value would be spelled
    /// differently. A mapping's own keys beat those of `<<`, wherever they stand. A value behind
    /// `!reset` or `!override` becomes the one member of an object, named as the tag.
    case compose
  }

  public init(depthMax: Int = 128, bytesMax: Int = 64 << 20, valuesMax: Int = 1 << 20) {
    self.depthMax = depthMax
    self.bytesMax = bytesMax
    self.valuesMax = valuesMax
  }
}

/// One document of a YAML or JSON text, as JSON, with the place of each field.
///
/// YAML as kubectl reads it, whose reader is Go's yaml.v2 behind sigs.k8s.io/yaml: plain words mean
/// what they mean in YAML 1.1 (`trueValue`, `on`, `0o17`, `017`, `1_000`), keys that are numbers or
/// booleans become texts, whole floats become whole numbers, dates stay texts, tags beyond YAML's
/// core say nothing, and of a key that comes twice the last one counts.
public struct YAMLDocument: Sendable {
  /// Null for a document that says nothing.
  public let value: JSONValue
  public let positions: FieldPositions
  /// In the order of the text.
  public let duplicateKeys: [DuplicateKey]

  /// A key that its mapping has already.
  public struct DuplicateKey: Hashable, Sendable {
    public let name: String
    /// As the text has it: `1` is a number.
    public let key: JSONValue
    public let position: TextPosition
    /// Of the value behind it.
    public let valuePosition: TextPosition
    /// Where it came first.
    public let first: TextPosition
  }

  /// All documents of a text, in order; texts of JSON objects one after the other count as well,
  /// and so do whole files put behind each other.
  public static func documents(
    in text: Bytes, options: YAMLOptions = YAMLOptions()
  ) throws(YAMLError) -> [YAMLDocument] {
    var parser = try YAMLParser(text: text, options: options)
    return try parser.parseStream()
  }
}
