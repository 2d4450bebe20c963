import Base
import HTTP
import JSON
import Objects
import Protobuf
import Schemas

/// The type of a watch event.
enum WatchEventType: UInt8, Hashable, Sendable {
  case added
  case modified
  case deleted

  var text: String {
    switch self {
    case .added: "ADDED"
    case .modified: "MODIFIED"
    case .deleted: "DELETED"
    }
  }
}

/// The encoding of a watch's frames. Watches with the same format and kind share an encoding.
struct WatchEncoding: Hashable, Sendable {
  let representation: ResponseFormat
  let kind: Kind
  /// The API version. It is stored separately, because `Kind` equality ignores the version.
  private let version: String
  /// A custom kind's columns and defaults change with the revision of its definition.
  private let definition: Int64?

  init(_ representation: ResponseFormat, _ kind: Kind) {
    self.representation = representation
    self.kind = kind
    version = kind.apiVersion
    definition = kind.custom?.definition.object.modRevision
  }

  var headers: HeaderFields {
    let type: Bytes =
      switch representation.encoding {
      case .json, .yaml: representation.encoding.contentType
      case .protobuf: "application/vnd.kubernetes.protobuf;stream=watch"
      }
    return ["content-type": type, "cache-control": "no-cache, private"]
  }

  /// `columns` is true for the first frame of a table watch.
  func encodeEvent(
    _ type: WatchEventType, _ state: ObjectAtRevision, columns: Bool, now: WallTime
  ) -> Bytes {
    if representation.encoding == .protobuf {
      return encodeEvent(
        type, state.key, message: representation.protobufMessage(of: state, as: kind))
    }
    var buffer = ByteBuffer(capacity: state.value.count + 160)
    if representation.encoding == .json { writeEventStart(type.text, &buffer) }
    switch representation.form {
    case .full, .partial:
      representation.write(state, as: kind, .standalone, into: &buffer)
    case .table:
      let table = TableDocument(representation, kind)
      table.writeHead(
        into: &buffer, ListMetadata(revision: state.revision), columns: columns)
      table.writeRow(state, now: now, into: &buffer)
      table.writeTail(into: &buffer)
    }
    buffer.write("}\n")
    return buffer.take()
  }

  /// Encodes the event for an object's protobuf message, or an error if the object has none.
  func encodeEvent(_ type: WatchEventType, _ key: ObjectKey, message: Bytes?) -> Bytes {
    guard let message else {
      return encodeError(.internalError("\(key.kind.plural) \"\(key.name)\" is malformed"))
    }
    return Self.encodeProtobufFrame(type.text, representation.wrapInEnvelope(message, of: kind))
  }

  /// Encodes a bookmark: all events up to `revision` have been sent. `marksInitialEnd` also marks
  /// the end of the initial events.
  func encodeBookmark(at revision: Int64, marksInitialEnd: Bool, columns: Bool) -> Bytes {
    var metadata = MetaV1.ObjectMeta { $0.resourceVersion = String(revision) }
    if marksInitialEnd { metadata.annotations["k8s.io/initial-events-end"] = "true" }
    var object = AnyKind.Object.empty
    switch representation.form {
    case .full:
      (object.kind, object.apiVersion, object.metadata) = (kind.name, kind.apiVersion, metadata)
    case .partial(let version):
      (object.kind, object.apiVersion) = ("PartialObjectMetadata", "meta.k8s.io/\(version)")
      object.metadata = metadata
    case .table(let version):
      (object.kind, object.apiVersion) = ("Table", "meta.k8s.io/\(version)")
      object.metadata.resourceVersion = String(revision)
      let definitions = TableDocument(representation, kind).columns
      object.json["columnDefinitions"] = columns ? definitions : .null
      // Clients look for the bookmark's annotation in the object of the table's only row, so the
      // table needs one row with empty cells.
      let cells = (definitions.array ?? []).map {
        $0["type"] == "integer" ? JSONValue.number(Int64(0)) : ""
      }
      var row: JSONObject = JSONObject([.init(name: "cells", value: .array(cells))])
      let includesFullObject = representation.rowObject == .full
      if representation.rowObject != .none {
        row["object"] = [
          "kind": includesFullObject ? .string(kind.name) : "PartialObjectMetadata",
          "apiVersion": .string(includesFullObject ? kind.apiVersion : "meta.k8s.io/\(version)"),
          "metadata": metadata.value,
        ]
      }
      object.json["rows"] = [.object(row)]
    }
    return encodeFrame("BOOKMARK", object.value)
  }

  func encodeError(_ status: APIStatus) -> Bytes { encodeFrame("ERROR", status.json) }

  private func encodeFrame(_ type: String, _ object: JSONValue) -> Bytes {
    var buffer = ByteBuffer()
    switch representation.encoding {
    case .json, .yaml:
      writeEventStart(type, &buffer)
      object.write(into: &buffer)
      buffer.write("}\n")
      return buffer.take()
    case .protobuf:
      object.write(into: &buffer)
      guard let object = ResponseFormat.encodeProtobuf(buffer.take()) else {
        preconditionFailure("the value has a protobuf form")
      }
      return Self.encodeProtobufFrame(type, object)
    }
  }

  private func writeEventStart(_ type: String, _ buffer: inout ByteBuffer) {
    buffer.write("{\"type\":\"\(type)\",\"object\":")
  }

  /// Encodes a length-prefixed meta/v1 WatchEvent. The object is a RawExtension with an envelope.
  private static func encodeProtobufFrame(_ type: String, _ object: Bytes) -> Bytes {
    var raw = ByteBuffer()
    raw.write(bytes: object, field: 1)
    var event = ByteBuffer()
    event.write(string: type, field: 1)
    event.write(bytes: raw.take(), field: 2)
    var buffer = ByteBuffer(capacity: event.count + 4)
    buffer.write(bigEndian: UInt32(event.count))
    buffer.write(event.take())
    return buffer.take()
  }
}

/// Caches the frames of recent changes, so that each is encoded once for all watches with the same
/// encoding.
struct WatchFrameCache: Sendable {
  private struct Key: Hashable {
    let number: Int
    let encodingID: Int
    let type: WatchEventType
    let columns: Bool
  }

  private static let countMax = 4096
  private static let bytesMax = 1 << 20

  /// Each encoding with the number of watches that use it.
  private var encodings: [Int: (style: WatchEncoding, users: Int)] = [:]
  private var nextEncodingID = 0
  private var encodingIDs: [WatchEncoding: Int] = [:]
  private var frames: [Key: Bytes] = [:]
  private var bytes = 0

  /// Returns an ID for the encoding, which is valid until `releaseEncodingID`.
  mutating func acquireEncodingID(of style: WatchEncoding) -> Int {
    let styleID = encodingIDs[style] ?? nextEncodingID
    if styleID == nextEncodingID { nextEncodingID += 1 }
    encodingIDs[style] = styleID
    encodings[styleID, default: (style, 0)].users += 1
    return styleID
  }

  /// Removes an encoding when its last watch ends, because it retains a custom kind's definition.
  mutating func releaseEncodingID(_ styleID: Int) {
    encodings[styleID]?.users -= 1
    guard let (style, users) = encodings[styleID], users == 0 else { return }
    encodings[styleID] = nil
    encodingIDs[style] = nil
  }

  subscript(styleID: Int) -> WatchEncoding {
    guard let style = encodings[styleID]?.style else {
      preconditionFailure("a watch retains its encoding")
    }
    return style
  }

  /// Returns the frame of the change with this sequence number. `state` is the version of the
  /// object to send.
  mutating func frame(
    _ type: WatchEventType, _ number: Int, _ state: @autoclosure () -> ObjectAtRevision, style: Int,
    columns: Bool, now: WallTime
  ) -> Bytes {
    let key = Key(number: number, encodingID: style, type: type, columns: columns)
    if let frame = frames[key] { return frame }
    let frame = self[style].encodeEvent(type, state(), columns: columns, now: now)
    if frames.count >= Self.countMax || bytes + frame.count > Self.bytesMax {
      frames.removeAll(keepingCapacity: true)
      bytes = 0
    }
    frames[key] = frame
    bytes += frame.count
    return frame
  }
}
