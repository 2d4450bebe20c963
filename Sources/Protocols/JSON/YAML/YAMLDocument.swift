public import Base

/// The limits and the dialect of the YAML parser.
public struct YAMLOptions: Hashable, Sendable {
  /// The maximum nesting depth of sequences and mappings. 1 allows no nesting.
  public var depthMax: Int
  public var bytesMax: Int
  /// The maximum number of values in a document after alias expansion. Prevents unbounded growth.
  public var valuesMax: Int
  /// The number of bytes that the aliases of all documents together may add.
  public var aliasBytesMax = 3 << 20
  public var dialect = Dialect.kubectl

  public enum Dialect: Hashable, Sendable {
    case kubectl
    /// The dialect of Compose files. A plain scalar such as `Y`, `022` or `8.0` stays a string,
    /// since its parsed value would be written differently. A mapping's own keys override those of
    /// `<<`, regardless of order. A value tagged `!reset` or `!override` is wrapped in an object
    /// with the tag as its only key.
    case compose
  }

  public init(depthMax: Int = 128, bytesMax: Int = 64 << 20, valuesMax: Int = 1 << 20) {
    self.depthMax = depthMax
    self.bytesMax = bytesMax
    self.valuesMax = valuesMax
  }
}

/// One document of a YAML or JSON text, converted to JSON, with the position of each field.
///
/// YAML is interpreted as by kubectl, which uses Go's yaml.v2 through sigs.k8s.io/yaml: plain
/// scalars follow YAML 1.1 (`yes`, `on`, `0o17`, `017`, `1_000`), numeric and Boolean keys become
/// strings, integral floats become integers, dates stay strings, non-core tags are ignored, and the
/// last duplicate key wins.
public struct YAMLDocument: Sendable {
  /// The content, or null for an empty document.
  public let value: JSONValue
  public let positions: FieldPositions
  /// The duplicate keys, in source order.
  public let duplicateKeys: [DuplicateKey]

  public struct DuplicateKey: Hashable, Sendable {
    public let name: String
    /// The key with its original type; for example, `1` is a number.
    public let key: JSONValue
    public let position: TextPosition
    public let valuePosition: TextPosition
    /// The position of the key's first occurrence.
    public let first: TextPosition
  }

  /// Parses all documents of a text, in order. Concatenated JSON objects and concatenated files are
  /// accepted too.
  public static func documents(
    in text: Bytes, options: YAMLOptions = YAMLOptions()
  ) throws(YAMLError) -> [YAMLDocument] {
    var parser = try YAMLParser(text: text, options: options)
    do { return try parser.parseStream() } catch {
      throw try error.blamingNoBreakSpace(in: YAMLEncoding.convertToUTF8(text))
    }
  }
}
