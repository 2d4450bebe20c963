/// One-sentence descriptions of types and fields, for OpenAPI documents and `kubectl explain`.
public struct SchemaDescriptions: Sendable {
  /// The descriptions, keyed by type name, or by type name, a space and field name.
  private let sentences: [String: String]
  private let schema: Schema

  /// The descriptions of the built-in types, parsed at the first use.
  public static let kubernetes = SchemaDescriptions(
    EmbeddedSchemaFiles.descriptions, of: .kubernetes)

  /// `schema/descriptions.txt` describes the format.
  init(_ text: ArraySlice<UInt8>, of schema: Schema) {
    var sentences: [String: String] = [:]
    var owner = ""
    for line in SchemaReader.nonCommentLines(text) {
      let isField = line.first == UInt8(ascii: " ")
      let parts = line.split(separator: UInt8(ascii: " "), maxSplits: 1)
      let name = String(decoding: parts[0], as: UTF8.self)
      if !isField { owner = name }
      guard parts.count > 1 else { continue }
      sentences[isField ? "\(owner) \(name)" : name] = String(decoding: parts[1], as: UTF8.self)
    }
    self.sentences = sentences
    self.schema = schema
  }

  public func typeDescription(_ name: String) -> String? { sentences[name] }

  public func fieldDescription(_ name: String, of type: String) -> String? {
    if let description = sentences["\(type) \(name)"] { return description }
    let isKind = schema.type(type).map { !$0.kinds.isEmpty } ?? false
    return isKind || sentences[type] != nil ? sentences["* \(name)"] : nil
  }
}
