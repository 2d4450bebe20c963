import Base

/// Splits a YAML text into tokens.
///
/// Indentation opens and closes blocks. A key is recognized only at the `:` that follows it, so
/// each possible key start is remembered until its line ends. The tokens that open the mapping are
/// then inserted before it.
struct YAMLScanner {
  let text: [UInt8]
  private(set) var offset = 0
  private var line = 1
  /// The current column in characters, starting at 0.
  private(set) var column = 0
  private(set) var tokens: [YAMLToken] = []
  var flowDepth: Int { flowStarts.count }
  /// The column of the innermost open block, or -1 if there is none.
  private(set) var indent = -1
  private var indents: [Int] = []
  var isKeyAllowed = true
  /// The possible key start for the block context and for each open flow collection.
  private var possibleKeys: [PossibleKey?] = [nil]

  private struct PossibleKey {
    let token: Int
    let offset: Int
    let column: Int
    let position: TextPosition
    /// Whether this must be a key, because a block mapping continues in this column.
    let isRequired: Bool
  }

  /// The maximum length of an implicit key, which must also be on one line (YAML 1.2.2 section
  /// 7.4.2).
  private static let keyBytesMax = 1024

  private var flowStarts: [TextPosition] = []
  private let flowDepthMax: Int

  init(text: [UInt8], flowDepthMax: Int) {
    self.text = text
    self.flowDepthMax = flowDepthMax
    if text.starts(with: [0xEF, 0xBB, 0xBF]) { offset = 3 }
  }

  var position: TextPosition { TextPosition(line: line, column: column + 1) }

  /// Scans until the end or the first error, and returns the error. The last token is always
  /// `streamEnd`.
  mutating func scanAllTokens() -> YAMLError? {
    do throws(YAMLError) {
      repeat { try scanToken() } while tokens.last?.content != .streamEnd
      return nil
    } catch {
      append(.streamEnd, at: position)
      return error
    }
  }

  func makeError(_ reason: YAMLError.Reason, at location: TextPosition? = nil) -> YAMLError {
    YAMLError(reason: reason, position: location ?? position)
  }

  // MARK: - Bytes

  /// Returns the byte `ahead` positions after the current one, or 0 past the end.
  func peekByte(_ ahead: Int = 0) -> UInt8 {
    offset + ahead < text.count ? text[offset + ahead] : 0
  }

  var isAtEnd: Bool { offset >= text.count }
  func isEnd(_ ahead: Int) -> Bool { offset + ahead >= text.count }

  func isBlank(_ ahead: Int = 0) -> Bool { peekByte(ahead) == 0x20 || peekByte(ahead) == 0x09 }
  func isLineBreak(_ ahead: Int = 0) -> Bool { peekByte(ahead) == 0x0A || peekByte(ahead) == 0x0D }

  func isWhitespaceOrEnd(_ ahead: Int = 0) -> Bool {
    isEnd(ahead) || isBlank(ahead) || isLineBreak(ahead)
  }

  /// Whether a byte-order mark is next, which starts another concatenated file.
  var isFileStart: Bool { peekByte() == 0xEF && peekByte(1) == 0xBB && peekByte(2) == 0xBF }

  /// Whether a document marker or a new file is next. Either one ends a plain scalar.
  var isDocumentEnd: Bool { isDocumentMark || isFileStart }

  /// Whether `---` or `...` is next, at the start of a line.
  var isDocumentMark: Bool {
    guard column == 0, peekByte() == UInt8(ascii: "-") || peekByte() == UInt8(ascii: ".") else {
      return false
    }
    return peekByte(1) == peekByte() && peekByte(2) == peekByte() && isWhitespaceOrEnd(3)
  }

  /// Advances by `count` bytes, which must not include a line break.
  mutating func advance(_ count: Int = 1) {
    for _ in 0..<count {
      if peekByte() & 0xC0 != 0x80 { column += 1 }
      offset += 1
    }
  }

  /// Advances past a line break of one or two bytes.
  mutating func advanceLine() {
    offset += peekByte() == 0x0D && peekByte(1) == 0x0A ? 2 : 1
    line += 1
    column = 0
  }

  // MARK: - Tokens

  mutating func append(_ content: YAMLToken.Content, at location: TextPosition) {
    tokens.append(YAMLToken(content: content, position: location))
  }

  private mutating func scanToken() throws(YAMLError) {
    try skipToToken()
    try dropStaleKeys()
    if flowDepth == 0 { closeBlocks(to: column) }
    if isAtEnd { return try scanEnd() }
    if isFileStart { return try scanFileStart() }
    if column == 0, peekByte() == UInt8(ascii: "%") { return try scanDirective() }
    if isDocumentMark { return try scanDocumentMark() }
    let isBlockEntry = peekByte() == UInt8(ascii: "-") && isWhitespaceOrEnd(1)
    if isBlockEntry { return try scanBlockEntry() }
    switch peekByte() {
    case UInt8(ascii: "["): try openFlowCollection(.flowSequenceStart)
    case UInt8(ascii: "{"): try openFlowCollection(.flowMappingStart)
    case UInt8(ascii: "]"): try closeFlowCollection(.flowSequenceEnd)
    case UInt8(ascii: "}"): try closeFlowCollection(.flowMappingEnd)
    case UInt8(ascii: ","): try scanFlowEntry()
    case UInt8(ascii: "?") where isWhitespaceOrEnd(1): try scanExplicitKey()
    case UInt8(ascii: ":") where isWhitespaceOrEnd(1) || flowDepth > 0: try scanValue()
    case UInt8(ascii: "*"), UInt8(ascii: "&"): try scanAnchor()
    case UInt8(ascii: "!"): try scanTag()
    case UInt8(ascii: "|") where flowDepth == 0: try scanBlockScalar(isFolded: false)
    case UInt8(ascii: ">") where flowDepth == 0: try scanBlockScalar(isFolded: true)
    case UInt8(ascii: "'"), UInt8(ascii: "\""): try scanQuotedScalar()
    case 0x09: throw makeError(.tabIndentation)
    case 0..<0x20, 0x7F: throw makeError(.controlCharacter(peekByte()))
    case UInt8(ascii: "@"), UInt8(ascii: "`"), UInt8(ascii: "%"), UInt8(ascii: "|"),
      UInt8(ascii: ">"):
      throw makeError(.invalidStartCharacter(peekByte()))
    default: try scanPlainScalar()
    }
  }

  private mutating func skipToToken() throws(YAMLError) {
    while true {
      while peekByte() == 0x20 || peekByte() == 0x09 && (flowDepth > 0 || !isKeyAllowed) {
        advance()
      }
      // Tabs are allowed on a line with only white space and a comment.
      if peekByte() == 0x09 {
        var ahead = 0
        while isBlank(ahead) { ahead += 1 }
        if isLineBreak(ahead) || isEnd(ahead) || peekByte(ahead) == UInt8(ascii: "#") {
          advance(ahead)
        }
      }
      if peekByte() == UInt8(ascii: "#") { skipComment() }
      guard !isAtEnd, isLineBreak() else { return }
      advanceLine()
      if flowDepth == 0 { isKeyAllowed = true }
    }
  }

  mutating func skipComment() {
    while !isAtEnd, !isLineBreak(), !isFileStart { advance() }
  }

  // MARK: - Keys

  mutating func savePossibleKey() throws(YAMLError) {
    let isRequired = flowDepth == 0 && indent == column
    guard isKeyAllowed else { return }
    try removePossibleKey()
    possibleKeys[flowDepth] = PossibleKey(
      token: tokens.count, offset: offset, column: column, position: position,
      isRequired: isRequired)
  }

  /// Discards the possible key of the current collection. Throws if a key was required.
  mutating func removePossibleKey() throws(YAMLError) {
    if let key = possibleKeys[flowDepth], key.isRequired {
      throw makeError(.expected("':' after the key", found: "none"), at: key.position)
    }
    possibleKeys[flowDepth] = nil
  }

  private mutating func dropStaleKeys() throws(YAMLError) {
    for level in possibleKeys.indices {
      guard let key = possibleKeys[level] else { continue }
      guard key.position.line < line || offset - key.offset > Self.keyBytesMax else { continue }
      if key.isRequired {
        throw makeError(.expected("':' after the key", found: "none"), at: key.position)
      }
      possibleKeys[level] = nil
    }
  }

  // MARK: - Blocks

  /// Opens a block if `column` is indented deeper, inserting its start token at index `token`.
  private mutating func openBlock(
    to column: Int, _ content: YAMLToken.Content, before token: Int, at location: TextPosition
  ) {
    guard flowDepth == 0, indent < column else { return }
    indents.append(indent)
    indent = column
    tokens.insert(YAMLToken(content: content, position: location), at: token)
  }

  private mutating func closeBlocks(to column: Int) {
    while indent > column {
      append(.blockEnd, at: position)
      indent = indents.removeLast()
    }
  }

  /// Closes all blocks. Throws if a flow collection or a required key is incomplete.
  private mutating func closeDocument() throws(YAMLError) {
    if let start = flowStarts.last { throw makeError(.unterminated("'[' or '{'", from: start)) }
    closeBlocks(to: -1)
    try removePossibleKey()
  }

  private mutating func scanEnd() throws(YAMLError) {
    try closeDocument()
    append(.streamEnd, at: position)
  }

  private mutating func scanDocumentMark() throws(YAMLError) {
    try closeDocument()
    isKeyAllowed = false
    append(peekByte() == UInt8(ascii: "-") ? .documentStart : .documentEnd, at: position)
    advance(3)
  }

  /// Closes the blocks of the previous file, whose last line may lack a line break.
  private mutating func scanFileStart() throws(YAMLError) {
    try closeDocument()
    isKeyAllowed = true
    append(.documentEnd, at: position)
    offset += 3
    column = 0
  }

  private mutating func scanDirective() throws(YAMLError) {
    if flowDepth > 0 { throw makeError(.notAllowedHere("a directive")) }
    try closeDocument()
    isKeyAllowed = false
    let location = position
    let start = offset
    skipComment()
    let fields = String(decoding: text[start + 1..<offset].prefix(256), as: UTF8.self)
      .split(whereSeparator: { $0 == " " || $0 == "\t" })
    guard fields.first == "YAML", fields.count >= 2, fields[1] == "1.1" || fields[1] == "1.2" else {
      throw makeError(.unknownDirective(fields.first.map(String.init) ?? ""), at: location)
    }
  }

  private mutating func scanBlockEntry() throws(YAMLError) {
    guard flowDepth == 0 else { throw makeError(.invalidStartCharacter(peekByte())) }
    guard isKeyAllowed else { throw makeError(.notAllowedHere("a sequence entry ('-')")) }
    openBlock(to: column, .blockSequenceStart, before: tokens.count, at: position)
    try removePossibleKey()
    append(.blockEntry, at: position)
    advance()
  }

  private mutating func scanExplicitKey() throws(YAMLError) {
    if flowDepth == 0 {
      guard isKeyAllowed else { throw makeError(.notAllowedHere("a mapping key")) }
      openBlock(to: column, .blockMappingStart, before: tokens.count, at: position)
    }
    try removePossibleKey()
    isKeyAllowed = flowDepth == 0
    append(.key, at: position)
    advance()
  }

  private mutating func scanValue() throws(YAMLError) {
    if let key = possibleKeys[flowDepth] {
      tokens.insert(YAMLToken(content: .key, position: key.position), at: key.token)
      openBlock(to: key.column, .blockMappingStart, before: key.token, at: key.position)
      possibleKeys[flowDepth] = nil
      isKeyAllowed = false
    } else {
      if flowDepth == 0 {
        guard isKeyAllowed else {
          throw makeError(.notAllowedHere("a second ': ' on the same line"))
        }
        openBlock(to: column, .blockMappingStart, before: tokens.count, at: position)
      }
      isKeyAllowed = flowDepth == 0
    }
    append(.value, at: position)
    advance()
  }

  // MARK: - Flow collections

  private mutating func openFlowCollection(_ content: YAMLToken.Content) throws(YAMLError) {
    guard flowDepth < flowDepthMax else { throw makeError(.tooDeep(limit: flowDepthMax)) }
    try savePossibleKey()
    flowStarts.append(position)
    possibleKeys.append(nil)
    isKeyAllowed = true
    append(content, at: position)
    advance()
  }

  private mutating func closeFlowCollection(_ content: YAMLToken.Content) throws(YAMLError) {
    guard flowDepth > 0 else { throw makeError(.invalidStartCharacter(peekByte())) }
    try removePossibleKey()
    possibleKeys.removeLast()
    flowStarts.removeLast()
    isKeyAllowed = false
    append(content, at: position)
    advance()
  }

  private mutating func scanFlowEntry() throws(YAMLError) {
    guard flowDepth > 0 else { throw makeError(.invalidStartCharacter(peekByte())) }
    try removePossibleKey()
    isKeyAllowed = true
    append(.flowEntry, at: position)
    advance()
  }

  // MARK: - Properties

  private mutating func scanAnchor() throws(YAMLError) {
    try savePossibleKey()
    isKeyAllowed = false
    let location = position
    let isAlias = peekByte() == UInt8(ascii: "*")
    advance()
    let start = offset
    while isAnchorNameByte(peekByte()) { advance() }
    let name = String(decoding: text[start..<offset], as: UTF8.self)
    guard !name.isEmpty, isWhitespaceOrEnd() || "?:,]}%@`".utf8.contains(peekByte()) else {
      throw makeError(
        .expected("letters, digits, - or _ after \(isAlias ? "*" : "&")", found: "none"))
    }
    append(isAlias ? .alias(name) : .anchor(name), at: location)
  }

  private mutating func scanTag() throws(YAMLError) {
    try savePossibleKey()
    isKeyAllowed = false
    let location = position
    if peekByte(1) == UInt8(ascii: "<") {
      let start = offset
      while !isWhitespaceOrEnd(), peekByte() != UInt8(ascii: ">") { advance() }
      if peekByte() == UInt8(ascii: ">") { advance() }
      return append(.tag(String(decoding: text[start..<offset], as: UTF8.self)), at: location)
    }
    append(.tag(scanWord()), at: location)
  }

  /// Whether the byte is allowed in an anchor name, as in YAML 1.1 parsers.
  private func isAnchorNameByte(_ byte: UInt8) -> Bool {
    byte.isLetterOrDigit || byte == UInt8(ascii: "-") || byte == UInt8(ascii: "_")
  }

  /// Scans up to white space or a flow indicator.
  private mutating func scanWord() -> String {
    let start = offset
    while !isWhitespaceOrEnd(), !isFlowIndicator(peekByte()) { advance() }
    return String(decoding: text[start..<offset], as: UTF8.self)
  }

  func isFlowIndicator(_ byte: UInt8) -> Bool {
    switch byte {
    case UInt8(ascii: ","), UInt8(ascii: "["), UInt8(ascii: "]"), UInt8(ascii: "{"),
      UInt8(ascii: "}"):
      true
    default: false
    }
  }
}
