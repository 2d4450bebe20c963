import Base
import EtcdAPI
import JSON
import Protobuf

/// Writes responses as etcdctl 3.4 prints them.
struct ResponsePrinter: Sendable {
  let style: OutputStyle

  init(_ style: OutputStyle) {
    self.style = style
  }

  func render(_ response: RangeResponse, into out: inout ByteBuffer) throws(CommandFailure) {
    switch style.format {
    case .simple: for kv in response.kvs { renderSimple(kv, into: &out) }
    case .json: out.writeLine(goJSON: response.goJSON)
    case .fields: renderFields(response, into: &out)
    case .protobuf: out.write(response.encoded)
    case .table: throw style.format.unsupported
    }
  }

  func render(_ response: PutResponse, into out: inout ByteBuffer) throws(CommandFailure) {
    switch style.format {
    case .simple:
      out.writeLine("OK")
      if let kv = response.prevKv { renderSimple(kv, into: &out) }
    case .json: out.writeLine(goJSON: response.goJSON)
    case .fields: renderFields(response, into: &out)
    case .protobuf: out.write(response.encoded)
    case .table: throw style.format.unsupported
    }
  }

  func render(_ response: DeleteRangeResponse, into out: inout ByteBuffer) throws(CommandFailure) {
    switch style.format {
    case .simple:
      out.writeLine("\(response.deleted)")
      for kv in response.prevKvs { renderSimple(kv, into: &out) }
    case .json: out.writeLine(goJSON: response.goJSON)
    case .fields: renderFields(response, into: &out)
    case .protobuf: out.write(response.encoded)
    case .table: throw style.format.unsupported
    }
  }

  func render(_ response: TxnResponse, into out: inout ByteBuffer) throws(CommandFailure) {
    switch style.format {
    case .simple: try renderSimple(response, into: &out)
    case .json: out.writeLine(goJSON: response.goJSON)
    case .fields: renderFields(response, into: &out)
    case .protobuf: out.write(response.encoded)
    case .table: throw style.format.unsupported
    }
  }

  func render(_ batch: WatchBatch, into out: inout ByteBuffer) throws(CommandFailure) {
    switch style.format {
    case .simple:
      for event in batch.events {
        out.writeLine(event.type.goText)
        if let kv = event.prevKv { renderSimple(kv, into: &out) }
        if let kv = event.kv { renderSimple(kv, into: &out) }
      }
    case .json: out.writeLine(goJSON: batch.goJSON)
    case .fields: renderFields(batch, into: &out)
    case .protobuf:
      out.write(WatchResponse(header: batch.header, events: batch.events).encoded)
    case .table: throw style.format.unsupported
    }
  }

  // MARK: - Simple

  private func renderSimple(_ response: TxnResponse, into out: inout ByteBuffer)
    throws(CommandFailure)
  {
    out.writeLine(response.succeeded ? "SUCCESS" : "FAILURE")
    for operation in response.responses {
      out.writeLine("")
      switch operation.response {
      case .range(let response): try render(response, into: &out)
      case .put(let response): try render(response, into: &out)
      case .deleteRange(let response): try render(response, into: &out)
      case .txn(let response): try render(response, into: &out)
      case nil: break
      }
    }
  }

  func renderSimple(_ kv: KeyValue, into out: inout ByteBuffer) {
    if !style.valueOnly { out.writeLine(formattedBytes(kv.key)) }
    out.writeLine(formattedValue(of: kv))
  }

  private func formattedBytes(_ bytes: Bytes) -> Bytes {
    guard style.isHex else { return style.isTerminal ? Self.quotingIfUnprintable(bytes) : bytes }
    var text = ByteBuffer(capacity: bytes.count * 4)
    for offset in 0..<bytes.count {
      text.write("\\x")
      text.write(Hex.encode(bytes[offset..<offset + 1]))
    }
    return text.take()
  }

  private func formattedValue(of kv: KeyValue) -> Bytes {
    let value = kv.value
    guard style.isTerminal, !style.isHex, !value.isEmpty else { return formattedBytes(value) }
    let mayBeJSON = value[0] == UInt8(ascii: "{") || value[0] == UInt8(ascii: "[")
    let document =
      mayBeJSON
      ? try? JSONValue(parsing: value, options: JSONOptions(bytesMax: 4 << 20))
      : style.decodeRecord(kv.key, value)
    return document.map { Bytes($0.text(.indented).escapingUpperControls) } ?? formattedBytes(value)
  }

  /// Quotes bytes that are not UTF-8 or contain control characters other than tab and LF.
  private static func quotingIfUnprintable(_ bytes: Bytes) -> Bytes {
    let isText = bytes.utf8?.unicodeScalars.allSatisfy {
      $0 == "\n" || $0 == "\t" || ($0.value >= 0x20 && !(0x7F...0x9F).contains($0.value))
    }
    return isText == true ? bytes : Bytes(GoStringFormatting.quoted(bytes))
  }
}

extension Event.EventType {
  /// The name that Go prints for this enum value.
  var goText: String {
    switch self {
    case .put: "PUT"
    case .delete: "DELETE"
    case .unrecognized(let number): "\(number)"
    }
  }
}
