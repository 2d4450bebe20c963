import Base

/// The client name of an undo's writes: `keelson-undo/ID.SINCE.COMMAND`, and then `+` if more
/// writes are to follow. An interrupted undo can thus be resumed from the history alone.
struct UndoClientName {
  /// A checksum of the command and of when it was first planned.
  var id: Int64
  /// The revision that `--since` resolved to when the undo was first planned.
  var since: Int64
  /// A checksum of the user and the parameters.
  let command: Int64
  var isUnfinished = false

  private static let prefix: Bytes = "keelson-undo/"

  var text: String { "\(Self.prefix)\(id).\(since).\(command)" }

  static func parse(_ client: Bytes) -> UndoClientName? {
    guard client.hasPrefix(prefix) else { return nil }
    let text = client.dropFirst(prefix.count).text
    let numbers = (text.removingSuffix("+") ?? text).split(byte: ".").map { Int64($0) ?? -1 }
    guard numbers.count == 3, numbers.allSatisfy({ $0 >= 0 }) else { return nil }
    return UndoClientName(
      id: numbers[0], since: numbers[1], command: numbers[2],
      isUnfinished: text.hasSuffix(bytes: "+"))
  }

  static func displayName(_ client: Bytes) -> String {
    parse(client).map { "\(prefix)\($0.id)" } ?? client.text
  }
}
