import Base
import HTTP
import JSON
import Objects
import Schemas

extension ResponseFormat {
  /// A list item omits its kind, which the list specifies.
  enum ObjectPosition {
    case standalone
    case item
  }

  /// Returns the response for a stored object. `kind` is in the requested version, and `now` is
  /// used for ages in tables.
  func response(
    _ status: StatusCode, _ state: ObjectAtRevision, as kind: Kind, now: WallTime
  ) -> APIResponse {
    if encoding == .protobuf, let message = protobufMessage(of: state, as: kind) {
      return APIResponse(status, encoding.fields, body: wrapInEnvelope(message, of: kind))
    }
    var buffer = ByteBuffer()
    switch form {
    case .full, .partial:
      write(state, as: kind, .standalone, into: &buffer)
      // Compact JSON needs no further copy.
      if encoding == .json, !isPretty {
        buffer.write(UInt8(ascii: "\n"))
        return APIResponse(status, encoding.fields, body: buffer.take())
      }
    case .table:
      let table = TableDocument(self, kind)
      table.writeHead(into: &buffer, ListMetadata(revision: state.revision), columns: true)
      table.writeRow(state, now: now, into: &buffer)
      table.writeTail(into: &buffer)
    }
    return response(status, json: buffer.take())
  }

  /// Returns the response for an object that is not stored, such as a Scale, a Status or a review.
  /// It is always sent complete.
  func response(_ status: StatusCode, document: JSONObject) -> APIResponse {
    var document = document
    AlwaysSerializedFields.kubernetes.addMissingFields(&document)
    return response(status, json: document.bytes)
  }

  /// Returns the response for compact JSON. An object without a protobuf form is sent as JSON, with
  /// that content type.
  func response(_ status: StatusCode, json: Bytes) -> APIResponse {
    var encoding = encoding
    let body: Bytes
    switch encoding {
    case .protobuf:
      if let bytes = Self.encodeProtobuf(json) {
        body = bytes
      } else {
        encoding = .json
        body = json
      }
    case .yaml: body = Bytes(JSONValue(written: json).yaml)
    case .json:
      var buffer = ByteBuffer(capacity: json.count + 1)
      if isPretty {
        buffer.write(JSONValue(written: json).text(.indented))
      } else {
        buffer.write(json)
      }
      buffer.write(UInt8(ascii: "\n"))
      body = buffer.take()
    }
    return APIResponse(status, encoding.fields, body: body)
  }

  /// An object's protobuf form with its envelope; nil for an object that has none.
  static func encodeProtobuf(_ json: Bytes) -> Bytes? {
    guard let object = JSONValue(written: json).object else { return nil }
    return try? ProtobufObject.encode(object)
  }

  /// Returns the API version and kind that a response has for an object of `kind`.
  func objectType(of kind: Kind) -> (apiVersion: String, kind: String) {
    switch form {
    case .full: (kind.apiVersion, kind.name)
    case .partial(let version): ("meta.k8s.io/\(version)", "PartialObjectMetadata")
    case .table(let version): ("meta.k8s.io/\(version)", "Table")
    }
  }

  /// Returns a stored object's protobuf message without an envelope, or nil if it has none.
  func protobufMessage(of state: ObjectAtRevision, as kind: Kind) -> Bytes? {
    var recent: RecentFieldValues?
    return protobufMessage(of: state, as: kind, reusing: &recent)
  }

  func protobufMessage(
    of state: ObjectAtRevision, as kind: Kind, reusing recent: inout RecentFieldValues?
  ) -> Bytes? {
    if form == .full, state.isStored(as: kind),
      let message = ProtobufObject.message(
        forStored: state.value, revision: state.revision, of: kind, reusing: &recent)
    {
      return message
    }
    var buffer = ByteBuffer()
    write(state, as: kind, .standalone, into: &buffer)
    let type = objectType(of: kind)
    return ProtobufObject.message(for: buffer.take(), apiVersion: type.apiVersion, kind: type.kind)
  }

  func wrapInEnvelope(_ message: Bytes, of kind: Kind) -> Bytes {
    let type = objectType(of: kind)
    return ProtobufObject.wrapInEnvelope(message, apiVersion: type.apiVersion, kind: type.kind)
  }

  /// Writes the compact JSON of a complete object or its metadata.
  func write(
    _ state: ObjectAtRevision, as kind: Kind, _ position: ObjectPosition,
    into buffer: inout ByteBuffer
  ) {
    if let custom = kind.custom, !form.isPartial { return state.write(as: custom, into: &buffer) }
    let text = state.isStored(as: kind) ? state.storedJSON : nil
    switch form {
    case .full, .table:
      let kindToWrite =
        switch position {
        case .standalone: kind
        case .item: Kind?.none
        }
      if let text {
        return text.write(into: &buffer, kind: kindToWrite, revision: state.revision)
      }
      var json = state.json(as: kind)
      if kindToWrite == nil { json = json.without("kind", "apiVersion") }
      JSONValue.object(json).write(into: &buffer)
    case .partial(let version):
      writePartialMetadata(state, text, "meta.k8s.io/\(version)", into: &buffer)
    }
  }

  fileprivate func writePartialMetadata(
    _ state: ObjectAtRevision, _ text: StoredObjectJSON?, _ apiVersion: String,
    into buffer: inout ByteBuffer
  ) {
    let text = text ?? state.storedJSON
    if let text {
      return text.writePartialMetadata(
        into: &buffer, apiVersion: apiVersion, revision: state.revision)
    }
    var json = JSONObject()
    json["kind"] = "PartialObjectMetadata"
    json["apiVersion"] = .string(apiVersion)
    json["metadata"] = state.json(as: state.key.kind)["metadata"]
    JSONValue.object(json).write(into: &buffer)
  }
}

extension JSONValue {
  /// Parses a response that this process has written. The limits for input do not apply, because
  /// a list or a table is deeper and longer than the objects in it.
  init(written json: Bytes) {
    do throws(JSONError) {
      try self.init(
        parsing: json,
        options: JSONOptions(depthMax: .max, bytesMax: .max, duplicateMembers: .lastWins))
    } catch {
      preconditionFailure("the written text is not JSON: \(error)")
    }
  }
}

/// The metadata of a list (meta/v1 ListMeta).
struct ListMetadata: Equatable, Sendable {
  /// 0 for a list that is not stored.
  var revision: Int64
  var continueToken: String?
  var remainingItemCount: Int64?

  init(revision: Int64) {
    self.revision = revision
  }

  var json: JSONValue {
    var object = JSONObject()
    if revision > 0 { object["resourceVersion"] = .string(String(revision)) }
    if let continueToken { object["continue"] = .string(continueToken) }
    if let remainingItemCount { object["remainingItemCount"] = .number(remainingItemCount) }
    return .object(object)
  }
}

/// The parts of a meta/v1 Table's compact JSON.
struct TableDocument: Sendable {
  private let representation: ResponseFormat
  private let version: String
  private let kind: Kind
  private let table: ObjectTable

  /// `representation` must request a Table.
  init(_ representation: ResponseFormat, _ kind: Kind) {
    guard case .table(let version) = representation.form else {
      preconditionFailure("a table was not asked for")
    }
    self.representation = representation
    self.version = version
    self.kind = kind
    table = kind == Scale.kind ? .scale : ObjectTable(kind)
  }

  var columns: JSONValue { .array(table.columns.map(\.json)) }

  /// Writes everything before the first row. Watch events after the first omit the columns.
  func writeHead(into buffer: inout ByteBuffer, _ metadata: ListMetadata?, columns: Bool) {
    buffer.write("{\"kind\":\"Table\",\"apiVersion\":\"meta.k8s.io/\(version)\",\"metadata\":")
    (metadata?.json ?? .object(JSONObject())).write(into: &buffer)
    buffer.write(",\"columnDefinitions\":")
    (columns ? self.columns : .null).write(into: &buffer)
    buffer.write(",\"rows\":[")
  }

  /// Writes a row, without a leading comma.
  func writeRow(_ state: ObjectAtRevision, now: WallTime, into buffer: inout ByteBuffer) {
    var object = state.object
    if kind.isCustom { object = object?.withKindAndContent(as: kind, state.json(as: kind)) }
    let cells = object.map { table.values(of: $0, now: now) } ?? []
    buffer.write("{\"cells\":")
    JSONValue.array(cells).write(into: &buffer)
    switch representation.rowObject {
    case .none: break
    case .metadata:
      buffer.write(",\"object\":")
      representation.writePartialMetadata(state, nil, "meta.k8s.io/\(version)", into: &buffer)
    case .full:
      buffer.write(",\"object\":")
      representation.write(state, as: kind, .standalone, into: &buffer)
    }
    buffer.write("}")
  }

  func writeTail(into buffer: inout ByteBuffer) {
    buffer.write("]}")
  }
}

extension ObjectTable.Column {
  fileprivate var json: JSONValue {
    [
      "name": .string(name), "type": .string(type.rawValue), "format": .string(format),
      "description": .string(description), "priority": .number(priority),
    ]
  }
}
