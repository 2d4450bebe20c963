import Base
import HTTP
import JSON
import Objects
import Protobuf
import Schemas

/// The items of a list, in key order.
enum ListResponseItems: Sendable {
  case objects(ArraySlice<StoredObject>)
  /// Objects from the store, at an older revision.
  case states(ArraySlice<ObjectAtRevision>)

  var count: Int {
    switch self {
    case .objects(let objects): objects.count
    case .states(let states): states.count
    }
  }

  mutating func popFirst() -> ObjectAtRevision? {
    switch self {
    case .objects(var objects):
      let first = objects.popFirst()
      self = .objects(objects)
      return first.flatMap(ObjectAtRevision.init)
    case .states(var states):
      let first = states.popFirst()
      self = .states(states)
      return first
    }
  }
}

/// A list response that is encoded slice by slice, so that a large list neither blocks other
/// requests nor is held in memory completely.
public struct ListStream: Sendable {
  /// The maximum size of a slice. A list that fits in one is sent as a single response.
  static let batchBytesMax = 128 << 10
  /// The maximum number of items in a slice. It is limited separately, because table rows are
  /// expensive to build relative to their size.
  static let batchItemsMax = 128

  private var representation: ResponseFormat
  let kind: Kind
  private let metadata: ListMetadata
  private let table: TableDocument?
  private let now: WallTime
  private var items: ListResponseItems
  private var rest: ListResponseItems
  private var writtenCount = 0
  /// The total length of the protobuf items so far. It must be sent before the first item.
  private var protobufLength = 0
  private var hasStarted = false
  var isHeadSent = false
  var warnings: [String] = []

  init(_ plan: ListParameters, _ items: ListResponseItems, _ metadata: ListMetadata, now: WallTime)
  {
    representation = plan.representation
    kind = plan.scope.kind
    self.metadata = metadata
    self.now = now
    self.items = items
    rest = items
    table =
      switch plan.representation.form {
      case .table: TableDocument(plan.representation, plan.scope.kind)
      case .full, .partial: nil
      }
  }

  var objectsAtRevision: [ObjectAtRevision] {
    switch items {
    case .objects(let objects): objects.compactMap(ObjectAtRevision.init)
    case .states(let states): Array(states)
    }
  }

  /// Returns the list with different items. Call it only before anything is sent.
  func replacingItems(_ states: [ObjectAtRevision]) -> ListStream {
    var stream = self
    stream.items = .states(states[...])
    stream.rest = stream.items
    return stream
  }

  /// The encoding is final only after the first bytes are written.
  var fields: HeaderFields {
    var fields = representation.encoding.fields
    if !warnings.isEmpty { fields.append(warnings: warnings) }
    return fields
  }

  struct Chunk {
    var bytes = Bytes()
    var isLast = false
    /// The work for this chunk, where encoding an ordinary item costs 1.
    var cost = 0
  }

  /// Returns the next chunk, which may be empty. The first non-empty chunk fixes the content type.
  mutating func nextChunk(_ messages: inout ProtobufMessageCache) -> Chunk {
    if representation.encoding == .protobuf {
      if let chunk = nextProtobufChunk(&messages) { return chunk }
      // An object has no protobuf form, so fall back to JSON, which clients also accept.
      representation.encoding = .json
      rest = items
    }
    var buffer = ByteBuffer(capacity: chunkCapacity)
    if !hasStarted {
      hasStarted = true
      writeListStart(&buffer)
    }
    var items = 0
    while items < Self.batchItemsMax, buffer.count < Self.batchBytesMax {
      guard let state = rest.popFirst() else { break }
      writeItem(state, &buffer)
      writtenCount += 1
      items += 1
    }
    let isLast = rest.count == 0
    if isLast { writeListEnd(&buffer) }
    return Chunk(bytes: buffer.take(), isLast: isLast, cost: items)
  }

  /// Enough space for a typical chunk. A buffer that grows is copied to new pages each time.
  private var chunkCapacity: Int {
    let itemBytes = 16 << 10
    return min(rest.count * itemBytes, Self.batchBytesMax) + itemBytes
  }

  // MARK: - Protobuf

  /// Passes over the items twice: first to measure them, and then to send them. The list is thus
  /// never held in memory. Returns nil in the first pass if an object has no protobuf form.
  private mutating func nextProtobufChunk(_ messages: inout ProtobufMessageCache) -> Chunk? {
    var (chunk, buffer, cachedCount) = (Chunk(), ByteBuffer(), 0)
    if hasStarted { buffer.reserve(chunkCapacity) }
    while buffer.count < Self.batchBytesMax, chunk.cost < Self.batchItemsMax {
      guard let state = rest.popFirst() else {
        chunk.isLast = hasStarted
        if hasStarted { buffer.write(ProtobufObject.envelopeEnd); break }
        rest = items
        buffer.reserve(chunkCapacity)
        guard writeProtobufStart(&buffer) else { return nil }
        hasStarted = true
        continue
      }
      guard let (message, wasCached) = messages.message(of: state, as: kind, representation) else {
        precondition(!hasStarted, "an object that was measured has a protobuf form")
        return nil
      }
      if hasStarted {
        buffer.write(bytes: message, field: 2)
      } else {
        protobufLength += 1 + prefixedLength(message.count)
      }
      // Finding a cached message costs a fraction of encoding it. Encoding is charged for each KiB,
      // because `batchBytesMax` does not limit the first pass.
      cachedCount += wasCached ? 1 : 0
      chunk.cost += wasCached ? (cachedCount % 16 == 0 ? 1 : 0) : 1 + message.count >> 10
    }
    chunk.bytes = buffer.take()
    return chunk
  }

  /// Writes everything before the first item. Returns false if the list has no protobuf form.
  private func writeProtobufStart(_ buffer: inout ByteBuffer) -> Bool {
    let list = AnyKind.Object(JSONObject(envelope.map { .init(name: $0.name, value: $0.value) }))
    guard
      let head = ProtobufObject.message(
        for: list.json.bytes, apiVersion: list.apiVersion, kind: list.kind)
    else { return false }
    buffer.write(
      ProtobufObject.envelopeStart(
        length: head.count + protobufLength, apiVersion: list.apiVersion, kind: list.kind))
    buffer.write(head)
    return true
  }

  // MARK: - Layouts

  private enum TextFormat {
    case compact
    case indented
    case yaml
  }

  private var layout: TextFormat {
    switch representation.encoding {
    case .json: representation.isPretty ? .indented : .compact
    case .yaml: .yaml
    case .protobuf: preconditionFailure("a message has no layout")
    }
  }

  /// The list's own members, without its items.
  private var envelope: [(name: String, value: JSONValue)] {
    let (name, version): (String, String) =
      switch representation.form {
      case .full: (kind.listName, kind.apiVersion)
      case .partial(let version): ("PartialObjectMetadataList", "meta.k8s.io/\(version)")
      case .table(let version): ("Table", "meta.k8s.io/\(version)")
      }
    var members: [(String, JSONValue)] = [
      ("kind", .string(name)), ("apiVersion", .string(version)), ("metadata", listMetadata),
    ]
    if let table { members.append(("columnDefinitions", table.columns)) }
    return members
  }

  /// Whether the list's fields are sorted by name, as Kubernetes does for custom objects.
  private var isSorted: Bool { kind.isCustom && representation.form == .full }

  private var listMetadata: JSONValue {
    var metadata = metadata
    if isSorted { metadata.continueToken = metadata.continueToken ?? "" }
    return metadata.json
  }

  private var itemsName: String { table == nil ? "items" : "rows" }

  private func writeListStart(_ buffer: inout ByteBuffer) {
    let object = JSONObject(envelope.map { JSONObject.Member(name: $0.name, value: $0.value) })
    switch layout {
    case .compact where isSorted:
      buffer.write("{\"apiVersion\":\(JSONValue.string(kind.apiVersion).text()),\"items\":[")
    case .compact:
      let text = object.bytes
      buffer.write(text.prefix(text.count - 1))
      buffer.write(",\"\(itemsName)\":[")
    case .indented:
      let text = JSONValue.object(object).text(.indented)
      buffer.write(Bytes(text).prefix(text.utf8.count - 2))
      buffer.write(",\n  \"\(itemsName)\": [")
    case .yaml:
      buffer.write(JSONValue.object(object).yaml)
      buffer.write(rest.count == 0 ? "\(itemsName): []\n" : "\(itemsName):\n")
    }
  }

  private func writeListEnd(_ buffer: inout ByteBuffer) {
    switch layout {
    case .compact where isSorted:
      let rest: JSONValue = ["kind": .string(kind.listName), "metadata": listMetadata.sorted]
      buffer.write("]," + rest.text().dropFirst() + "\n")
    case .compact: buffer.write("]}\n")
    case .indented: buffer.write(writtenCount == 0 ? "]\n}\n" : "\n  ]\n}\n")
    case .yaml: break
    }
  }

  private func writeItem(_ state: ObjectAtRevision, _ buffer: inout ByteBuffer) {
    switch layout {
    case .compact:
      if writtenCount > 0 { buffer.write(UInt8(ascii: ",")) }
      writeCompact(state, &buffer)
    case .indented:
      buffer.write(writtenCount > 0 ? ",\n    " : "\n    ")
      buffer.write(Self.indented(itemJSON(state).text(.indented), by: "    "))
    case .yaml:
      let text = itemJSON(state).yaml
      buffer.write("- " + Self.indented(String(text.dropLast()), by: "  ") + "\n")
    }
  }

  private func writeCompact(_ state: ObjectAtRevision, _ buffer: inout ByteBuffer) {
    if let table {
      table.writeRow(state, now: now, into: &buffer)
    } else {
      representation.write(state, as: kind, .item, into: &buffer)
    }
  }

  private func itemJSON(_ state: ObjectAtRevision) -> JSONValue {
    var buffer = ByteBuffer()
    writeCompact(state, &buffer)
    return JSONValue(written: buffer.take())
  }

  /// Indents every non-empty line except the first.
  private static func indented(_ text: String, by space: String) -> String {
    var indented: [UInt8] = []
    let bytes = Array(text.utf8)
    for (offset, byte) in bytes.enumerated() {
      indented.append(byte)
      guard byte == 0x0A, offset + 1 < bytes.count, bytes[offset + 1] != 0x0A else { continue }
      indented += space.utf8
    }
    return String(decoding: indented, as: UTF8.self)
  }
}
