import Base
import JSON

/// Prints a backup's hash, revision, key count and size for `snapshot status`, as etcdutl does.
public struct BackupSummary: Sendable {
  private let hash: UInt32
  private let numbers: (revision: Int64, keys: Int64, bytes: Int64)

  public init(hash: UInt32, revision: Int64, keys: Int, bytes: UInt64) {
    self.hash = hash
    numbers = (revision, Int64(keys), Int64(bytes))
  }

  /// `format` is the value of `--write-out`.
  public func text(format: String) throws(CommandFailure) -> String {
    let (revision, keys, bytes) = numbers
    let cells = [
      GoStringFormatting.hex(UInt64(hash)), "\(revision)", "\(keys)",
      GoStringFormatting.humanReadableSize(bytes),
    ]
    switch try OutputFormat(parsing: format) {
    case .simple: return cells.joined(separator: ", ") + "\n"
    case .json:
      var object = GoJSONObjectBuilder()
      let names = ["hash", "revision", "totalKey", "totalSize"]
      for (name, number) in zip(names, [Int64(hash), revision, keys, bytes]) {
        object.add(name, .number(JSONNumber(number)))
      }
      return object.value.text() + "\n"
    case .fields:
      return
        "\"Hash\" : \(hash)\n\"Revision\" : \(revision)\n\"Keys\" : \(keys)\n\"Size\" : \(bytes)\n"
    case .table:
      return TextTable.renderWithBorders(["hash", "revision", "total keys", "total size"], [cells])
    case .protobuf: throw OutputFormat.protobuf.unsupported
    }
  }
}
