import Base
import EtcdAPI
import JSON
import KeelsonReconcilerCore

extension DiffRow {
  private static let previewBytesMax = 48

  /// Compares two values of any format.
  ///
  /// A reconciler's actual value is its output and need not equal the desired value. The row
  /// therefore also shows whether the desired value was written after the actual one.
  init(key id: Bytes, desired: KeyValue?, actual: KeyValue?) {
    self.init(
      id: id, name: id.printable, desired: desired.map(Self.valuePreview),
      actual: actual.map(Self.valuePreview))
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

  /// Compares the keys of `keelson reconcile`, whose status key (`marker`) holds the program's last
  /// result.
  init(key id: Bytes, desired: KeyValue?, actual: KeyValue?, marker: KeyValue?) {
    self.init(key: id, desired: desired, actual: actual)
    let revision = desired?.modRevision ?? 0
    applyReconcilerStatus(marker, actual: actual, isDesired: desired != nil) { record in
      (record.error == nil ? record.revision : record.errorRevision) == revision
    }
  }

  /// Compares all input keys of `keelson reconcile --batch` with its only output key.
  init(batch inputs: [KeyValue], under prefix: Bytes, actual: KeyValue?, marker: KeyValue?) {
    let newest = inputs.map(\.modRevision).max() ?? 0
    let summary = Bytes(inputs.count == 1 ? "1 key" : "\(inputs.count) keys")
    self.init(
      key: ReconcilerPrefixes.batchKey,
      desired: KeyValue(key: prefix, modRevision: newest, value: summary), actual: actual)
    applyReconcilerStatus(marker, actual: actual, isDesired: true) { record in
      guard record.error == nil else { return record.errorRevision >= newest }
      // A deletion leaves no key with a newer revision, so the number of keys is compared too.
      let keys = inputs.count { ReconcilerPrefixes.isSupportedKey($0.key.dropFirst(prefix.count)) }
      return record.revision >= newest && record.batchKeys == keys
    }
  }

  private mutating func applyReconcilerStatus(
    _ marker: KeyValue?, actual: KeyValue?, isDesired: Bool, isCurrent: (ReconcileRecord) -> Bool
  ) {
    guard let marker else {
      if actual != nil { difference = Self.foreignKey }
      return
    }
    let record = ReconcileRecord(marker.value)
    guard record.revision > 0 || record.error != nil else { return }
    details["observed_revision"] = .number(JSONNumber(record.revision))
    details["error"] = record.error.map { .string($0) } ?? .null
    if let error = record.error, isCurrent(record) {
      (difference, failure) = ("failing: " + error, error)
    } else if isDesired, let actual {
      let isChanged = actual.modRevision > marker.modRevision
      difference = !isCurrent(record) ? "desired is newer" : isChanged ? "actual was changed" : ""
    }
  }

  private static func valuePreview(_ kv: KeyValue) -> String {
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
