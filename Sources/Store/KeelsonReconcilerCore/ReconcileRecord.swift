public import Base
import JSON

/// A reconciler's last result for one input key. It is stored in that key's status key.
///
/// It is one line of JSON, followed by the desired value of the last successful run. A status key
/// is empty before the first run has ended. Stored format: it may also be empty after a run.
public struct ReconcileRecord: Equatable, Sendable {
  /// The input key's revision that the stored output belongs to; 0 before the first success.
  public var revision: Int64 = 0
  /// The desired value at that revision; nil if it was too large to keep.
  var value: Bytes?
  /// In batch mode, the number of input keys at that revision.
  public var batchKeys: Int?
  /// The error of the last run; nil if it succeeded.
  public var error: String?
  /// The input key's revision in the run that failed; 0 for a deletion.
  public var errorRevision: Int64 = 0

  /// Decodes the value of a status key. A malformed value results in an empty record.
  public init(_ marker: Bytes) {
    let end = marker.firstOffset { $0 == UInt8(ascii: "\n") }
    guard let fields = try? JSONValue(parsing: marker.prefix(end ?? marker.count)) else { return }
    revision = fields["revision"]?.int64 ?? 0
    batchKeys = fields["keys"]?.int64.map { max(0, Int($0)) }
    error = fields["error"]?.string
    errorRevision = fields["errorRevision"]?.int64 ?? 0
    value = end.map { marker.dropFirst($0 + 1) }
  }

  var encoded: Bytes {
    var fields = JSONObject()
    fields["revision"] = .number(JSONNumber(revision))
    if let batchKeys { fields["keys"] = .number(JSONNumber(Int64(batchKeys))) }
    if let error {
      fields["error"] = .string(error)
      fields["errorRevision"] = .number(JSONNumber(errorRevision))
    }
    let line = Bytes(JSONValue.object(fields).text())
    return value.map { Bytes(joining: [line, "\n", $0]) } ?? line
  }
}
