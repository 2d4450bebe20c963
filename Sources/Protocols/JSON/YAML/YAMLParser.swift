import Base

/// Builds values from tokens (YAML 1.2.2 chapters 6 to 9) and records their positions.
struct YAMLParser {
  private let tokens: [YAMLToken]
  /// The scanner error that ended `tokens` early. Parse errors before it are reported first.
  private let scanFailure: YAMLError?
  private let options: YAMLOptions
  private var next = 0
  private var depth = 0
  private var values = 0
  private var aliasBytes = 0
  private var positions = FieldPositions()
  private var anchors: [Bytes: ParsedValue] = [:]
  private var duplicateKeys: [YAMLDocument.DuplicateKey] = []

  /// A parsed value, its node index in `positions`, and the number of values that it contains.
  private struct ParsedValue {
    let json: JSONValue
    let node: Int
    let count: Int
  }

  init(text: Bytes, options: YAMLOptions) throws(YAMLError) {
    self.options = options
    guard text.count <= options.bytesMax else {
      throw YAMLError(
        reason: .tooLong(limit: options.bytesMax), position: TextPosition(line: 1, column: 1))
    }
    var scanner = YAMLScanner(
      text: try YAMLEncoding.convertToUTF8(text).array, flowDepthMax: options.depthMax)
    scanFailure = scanner.scanAllTokens()
    tokens = scanner.tokens
    for token in scanner.tokens {
      switch token.content {
      case .scalar(let text, _), .tag(let text):
        guard text.hasTooManyCombiningMarks else { continue }
        throw YAMLError(reason: .tooManyCombiningMarks, position: token.position)
      default: continue
      }
    }
  }

  mutating func parseStream() throws(YAMLError) -> [YAMLDocument] {
    do throws(YAMLError) {
      let documents = try parseDocuments()
      if let scanFailure { throw scanFailure }
      return documents
    } catch {
      if next >= tokens.count - 1, let scanFailure { throw scanFailure }
      throw error
    }
  }

  private mutating func parseDocuments() throws(YAMLError) -> [YAMLDocument] {
    var documents: [YAMLDocument] = []
    var hasMarker = false
    while true {
      while consume(.documentEnd) { hasMarker = false }
      if consume(.documentStart) { hasMarker = true }
      if token.content == .streamEnd, !hasMarker { return documents }
      documents.append(try parseDocument())
      switch token.content {
      case .documentStart, .documentEnd, .streamEnd: hasMarker = false
      case .flowMappingStart where documents.last?.value.object != nil:
        // Concatenated JSON objects, as accepted by Go's JSON decoder and kubectl.
        hasMarker = false
      default: throw unexpectedTokenError("the end of the document")
      }
      if token.content == .streamEnd { return documents }
    }
  }

  private mutating func parseDocument() throws(YAMLError) -> YAMLDocument {
    positions = FieldPositions()
    anchors = [:]
    duplicateKeys = []
    values = 0
    let location = token.position
    let isEmpty = [.documentStart, .documentEnd, .streamEnd].contains(token.content)
    let value = isEmpty ? try makeScalar(.null, at: location) : try parseNode(.block)
    positions.root = value.node
    return YAMLDocument(value: value.json, positions: positions, duplicateKeys: duplicateKeys)
  }

  // MARK: - Tokens

  private var token: YAMLToken { tokens[min(next, tokens.count - 1)] }

  private mutating func consume(_ content: YAMLToken.Content) -> Bool {
    guard token.content == content else { return false }
    next += 1
    return true
  }

  private func makeError(_ reason: YAMLError.Reason, at location: TextPosition) -> YAMLError {
    YAMLError(reason: reason, position: location)
  }

  private func unexpectedTokenError(_ what: String) -> YAMLError {
    makeError(.expected(what, found: token.name), at: token.position)
  }

  // MARK: - Values

  /// The context of a node, which determines the allowed values.
  private enum NodeContext {
    /// Any value.
    case block
    /// Any value. A sequence may have the same indentation as the mapping.
    case blockMapping
    /// No block collections.
    case flow

    func allows(_ content: YAMLToken.Content) -> Bool {
      switch content {
      case .blockEntry: self == .blockMapping
      case .blockSequenceStart, .blockMappingStart: self != .flow
      default: true
      }
    }
  }

  private mutating func addToValueCount(_ more: Int, at location: TextPosition) throws(YAMLError) {
    let (sum, overflow) = values.addingReportingOverflow(more)
    guard !overflow, sum <= options.valuesMax else {
      throw makeError(.tooManyValues(limit: options.valuesMax), at: location)
    }
    values = sum
  }

  /// Checks the size and the depth of the document with an alias expanded.
  private mutating func checkAliasExpansionLimits(of value: ParsedValue, at location: TextPosition)
    throws(YAMLError)
  {
    let size = JSONSize(of: value.json)
    // Also count the values: members that a merge key has overridden are not in the JSON value, but
    // their positions are copied.
    aliasBytes += max(size.bytes, 2 * value.count)
    guard aliasBytes <= options.aliasBytesMax else {
      throw makeError(.aliasesTooLarge(limit: options.aliasBytesMax), at: location)
    }
    guard depth + size.depth <= options.depthMax else {
      throw makeError(.tooDeep(limit: options.depthMax), at: location)
    }
  }

  private mutating func addPositionNode(at location: TextPosition) -> Int {
    positions.nodes.append(FieldPositions.Node(position: location))
    return positions.nodes.count - 1
  }

  private mutating func makeScalar(
    _ json: JSONValue, at location: TextPosition
  ) throws(YAMLError) -> ParsedValue {
    try addToValueCount(1, at: location)
    return ParsedValue(json: json, node: addPositionNode(at: location), count: 1)
  }

  private mutating func parseNode(_ context: NodeContext) throws(YAMLError) -> ParsedValue {
    let start = token.position
    if case .alias(let name) = token.content {
      guard let value = anchors[Bytes(name)] else {
        throw makeError(.unknownAnchor(name), at: start)
      }
      next += 1
      try addToValueCount(value.count, at: start)
      try checkAliasExpansionLimits(of: value, at: start)
      return value
    }
    var anchor: String?
    var tag: String?
    properties: while true {
      switch token.content {
      case .anchor(let name) where anchor == nil:
        anchor = name
        // An anchor is undefined within its own value, even if the name was defined earlier.
        anchors[Bytes(name)] = nil
      case .tag(let text) where tag == nil: tag = text
      default: break properties
      }
      next += 1
    }
    let hasProperties = anchor != nil || tag != nil
    var value = try parseContent(context, tag.map { YAMLTag($0) }, hasProperties: hasProperties)
    if options.dialect == .compose, let tag, ["!reset", "!override"].contains(tag) {
      value = ParsedValue(json: [tag: value.json], node: value.node, count: value.count)
    }
    if let anchor { anchors[Bytes(anchor)] = value }
    return value
  }

  private mutating func parseContent(
    _ context: NodeContext, _ tag: YAMLTag?, hasProperties: Bool
  ) throws(YAMLError) -> ParsedValue {
    let start = token.position
    switch token.content {
    case .scalar(let text, let isPlain):
      next += 1
      let resolved = try YAMLTag.resolveScalar(text, isPlain, tag, at: start)
      let staysString =
        options.dialect == .compose && tag == nil && !resolved.isNull
        && resolved.text() != text.lowercased()
      return try makeScalar(staysString ? .string(text) : resolved, at: start)
    case .flowSequenceStart, .blockSequenceStart, .blockEntry, .flowMappingStart,
      .blockMappingStart:
      guard context.allows(token.content) else { break }
      try enterCollection()
    default: break
    }
    let value: ParsedValue
    switch token.content {
    case .flowSequenceStart: value = try parseFlowSequence()
    case .flowMappingStart: value = try parseFlowMapping()
    case .blockSequenceStart where context != .flow:
      next += 1
      value = try parseBlockSequence(isIndented: true)
    case .blockEntry where context == .blockMapping:
      value = try parseBlockSequence(isIndented: false)
    case .blockMappingStart where context != .flow:
      next += 1
      value = try parseBlockMapping()
    default:
      guard hasProperties else { throw unexpectedTokenError("a value") }
      return try makeScalar(try YAMLTag.resolveScalar("", true, tag, at: start), at: start)
    }
    depth -= 1
    return value
  }

  /// Enters a collection and checks the depth limit. Tags on collections are ignored.
  private mutating func enterCollection() throws(YAMLError) {
    guard depth < options.depthMax else {
      throw makeError(.tooDeep(limit: options.depthMax), at: token.position)
    }
    depth += 1
  }

  // MARK: - Sequences

  private mutating func parseBlockSequence(isIndented: Bool) throws(YAMLError) -> ParsedValue {
    var sequence = SequenceInProgress(node: addPositionNode(at: token.position))
    while consume(.blockEntry) {
      switch token.content {
      case .blockEntry, .blockEnd: try add(makeScalar(.null, at: token.position), to: &sequence)
      case .key where !isIndented, .value where !isIndented:
        try add(makeScalar(.null, at: token.position), to: &sequence)
      default: try add(parseNode(.block), to: &sequence)
      }
    }
    if isIndented, !consume(.blockEnd) {
      throw unexpectedTokenError("'-' or the end of the sequence")
    }
    return try finishSequence(sequence)
  }

  private mutating func parseFlowSequence() throws(YAMLError) -> ParsedValue {
    let start = token.position
    var sequence = SequenceInProgress(node: addPositionNode(at: start))
    next += 1
    while !consume(.flowSequenceEnd) {
      // `[a: b]` holds a mapping of one key.
      try add(token.content == .key ? parseFlowPair() : parseNode(.flow), to: &sequence)
      if consume(.flowSequenceEnd) { break }
      guard consume(.flowEntry) else {
        throw unexpectedTokenError("',' or ']' to close the '[' on line \(start.line)")
      }
    }
    return try finishSequence(sequence)
  }

  private mutating func parseFlowPair() throws(YAMLError) -> ParsedValue {
    var mapping = MappingInProgress(node: addPositionNode(at: token.position))
    try parseFlowMember(of: &mapping)
    return try finishMapping(mapping)
  }

  private struct SequenceInProgress {
    let node: Int
    var elements: [JSONValue] = []
    var count = 1
  }

  private mutating func add(_ value: ParsedValue, to sequence: inout SequenceInProgress) {
    sequence.elements.append(value.json)
    sequence.count += value.count
    positions.nodes[sequence.node].elements.append(value.node)
  }

  private mutating func finishSequence(_ sequence: SequenceInProgress) throws(YAMLError)
    -> ParsedValue
  {
    try addToValueCount(1, at: positions.nodes[sequence.node].position)
    return ParsedValue(json: .array(sequence.elements), node: sequence.node, count: sequence.count)
  }

  // MARK: - Mappings

  private struct MappingInProgress {
    let node: Int
    var object = JSONObject()
    /// The keys added by `<<` that the mapping's own keys have not overridden.
    var merged: Set<Bytes> = []
    var count = 1
  }

  private mutating func parseBlockMapping() throws(YAMLError) -> ParsedValue {
    var mapping = MappingInProgress(node: addPositionNode(at: token.position))
    while consume(.key) {
      let location = token.position
      let keyToken = token.content
      let key = isBlockNodeEnd ? try makeScalar(.null, at: location) : try parseNode(.blockMapping)
      let hasValue = consume(.value) && !isBlockNodeEnd
      let value = hasValue ? try parseNode(.blockMapping) : try makeScalar(.null, at: location)
      try addMember(key, keyToken: keyToken, at: location, value, to: &mapping)
    }
    guard consume(.blockEnd) else { throw unexpectedTokenError("a key or the end of the mapping") }
    return try finishMapping(mapping)
  }

  private mutating func parseFlowMapping() throws(YAMLError) -> ParsedValue {
    let start = token.position
    var mapping = MappingInProgress(node: addPositionNode(at: start))
    next += 1
    while !consume(.flowMappingEnd) {
      try parseFlowMember(of: &mapping)
      if consume(.flowMappingEnd) { break }
      guard consume(.flowEntry) else {
        throw unexpectedTokenError("',' or '}' to close the '{' on line \(start.line)")
      }
    }
    return try finishMapping(mapping)
  }

  private mutating func parseFlowMember(of mapping: inout MappingInProgress) throws(YAMLError) {
    let hasMarker = consume(.key)
    let location = token.position
    let isAbsent = isFlowEnd || token.content == .value
    let keyToken = token.content
    let key = hasMarker && isAbsent ? try makeScalar(.null, at: location) : try parseNode(.flow)
    let hasValue = consume(.value) && !isFlowEnd
    let value = hasValue ? try parseNode(.flow) : try makeScalar(.null, at: location)
    try addMember(key, keyToken: keyToken, at: location, value, to: &mapping)
  }

  private var isBlockNodeEnd: Bool {
    switch token.content {
    case .key, .value, .blockEnd: true
    default: false
    }
  }

  private var isFlowEnd: Bool {
    switch token.content {
    case .flowEntry, .flowMappingEnd, .flowSequenceEnd: true
    default: false
    }
  }

  private mutating func addMember(
    _ key: ParsedValue, keyToken: YAMLToken.Content, at location: TextPosition,
    _ value: ParsedValue, to mapping: inout MappingInProgress
  ) throws(YAMLError) {
    mapping.count += value.count
    // YAML 1.1's merge key. When quoted, it is an ordinary key.
    if keyToken == .scalar("<<", isPlain: true) {
      return try applyMergeKey(value, at: location, into: &mapping)
    }
    guard let name = YAMLTag.keyText(key.json, token: keyToken) else {
      throw makeError(.nonScalarKey, at: location)
    }
    let isReplaced = mapping.merged.remove(Bytes(name)) != nil
    if !isReplaced, mapping.object[name] != nil {
      recordDuplicate(name, key.json, at: location, value, in: mapping.node)
    }
    mapping.object[name] = value.json
    positions.nodes[mapping.node].members.append(
      FieldPositions.Member(name: name, position: location, node: value.node))
  }

  private static let duplicatesMax = 100

  private mutating func recordDuplicate(
    _ name: String, _ key: JSONValue, at location: TextPosition, _ value: ParsedValue, in node: Int
  ) {
    guard duplicateKeys.count < Self.duplicatesMax else { return }
    let first = positions.nodes[node].members.first { $0.name.hasSameBytes(of: name) }
    duplicateKeys.append(
      YAMLDocument.DuplicateKey(
        name: name, key: key, position: location,
        valuePosition: positions.nodes[value.node].position, first: first?.position ?? location))
  }

  /// Applies `<<: *a` or `<<: [*a, *b]` at the position of the key, as kubectl does. Merged members
  /// override earlier members and are overridden by later ones. In a sequence, the first mapping
  /// takes precedence.
  private mutating func applyMergeKey(
    _ value: ParsedValue, at location: TextPosition, into mapping: inout MappingInProgress
  ) throws(YAMLError) {
    var sources: [(json: JSONValue, node: Int)] = [(value.json, value.node)]
    if case .array(let elements) = value.json {
      sources = Array(zip(elements, positions.nodes[value.node].elements)).reversed()
    }
    let existingKeys =
      options.dialect == .compose ? mapping.object.members.map { Bytes($0.name) } : []
    let ownKeys = Set(existingKeys).subtracting(mapping.merged)
    for source in sources {
      guard case .object(let object) = source.json else { throw makeError(.badMerge, at: location) }
      for member in object.members where !ownKeys.contains(Bytes(member.name)) {
        mapping.object[member.name] = member.value
        mapping.merged.insert(Bytes(member.name))
      }
      positions.nodes[mapping.node].members += positions.nodes[source.node].members.filter {
        ownKeys.isEmpty || !ownKeys.contains(Bytes($0.name))
      }
    }
  }

  private mutating func finishMapping(_ mapping: MappingInProgress) throws(YAMLError) -> ParsedValue
  {
    try addToValueCount(1, at: positions.nodes[mapping.node].position)
    return ParsedValue(json: .object(mapping.object), node: mapping.node, count: mapping.count)
  }
}
