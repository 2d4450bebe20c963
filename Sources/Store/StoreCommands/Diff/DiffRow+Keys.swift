import Base
import EtcdAPI
import JSON

extension DiffRow {
  private static let previewBytesMax = 48

  /// Compares two values of any format.
  ///
  /// A reconciler's actual value is its output and need not equal the desired value. The row
  /// therefore also says if the desired value was written after the actual one.
  init(key id: Bytes, desired: KeyValue?, actual: KeyValue?) {
    self.init(
      id: id, name: id.printable, desired: desired.map(Self.preview),
      actual: actual.map(Self.preview))
    details["desired"] = desired.map(Self.json) ?? .null
    details["actual"] = actual.map(Self.json) ?? .null
    switch (desired, actual) {
    case (nil, _): difference = "not desired"
    case (_, nil): difference = "no actual value"
    case (let desired?, let actual?):
      guard desired.value != actual.value else { return }
      difference = desired.modRevision > actual.modRevision ? "desired is newer" : "values differ"
    }
  }

  private static func preview(_ kv: KeyValue) -> String {
    let value = kv.value
    guard value.count > previewBytesMax else { return value.isEmpty ? "\"\"" : value.printable }
    // UTF-8 continuation bytes are 10xxxxxx, and a character has at most three.
    var end = previewBytesMax
    while end > previewBytesMax - 3, value[end] & 0xC0 == 0x80 { end -= 1 }
    return value.prefix(end).printable + "..."
  }

  /// Keys and values are in Base64, as in the JSON output of `get`.
  private static func json(_ kv: KeyValue) -> JSONValue {
    [
      "key": .string(Base64.encode(kv.key)), "mod_revision": .number(JSONNumber(kv.modRevision)),
      "value": .string(Base64.encode(kv.value)),
    ]
  }
}
