import Base
import JSON

/// etcdctl's `--write-out`.
enum OutputFormat: String, Hashable, Sendable {
  case simple, json, fields, table, protobuf

  /// - Throws: etcdctl's error for an unknown format.
  init(parsing text: String) throws(CommandFailure) {
    guard let format = OutputFormat(rawValue: text) else {
      throw CommandFailure(
        .badFeature, "unsupported output format",
        hint: "--write-out must be simple, json, fields, table or protobuf, not \"\(text)\".")
    }
    self = format
  }

  var unsupported: CommandFailure {
    CommandFailure(.badFeature, "\(rawValue) not supported as output format")
  }
}

/// The output options of a command.
struct OutputStyle: Sendable {
  var format: OutputFormat = .simple
  /// `--hex`: the simple format prints keys and values as `\x61\x62`.
  var isHex = false
  /// `--print-value-only`
  var valueOnly = false
  /// On a terminal or with `--pretty`: JSON is indented, and binary values are decoded or quoted.
  var isTerminal = false
  var decodeRecord: RecordDecoder = { _, _ in nil }
}

extension ByteBuffer {
  mutating func writeLine(_ text: String) {
    write(text)
    write(UInt8(ascii: "\n"))
  }

  mutating func writeLine(_ bytes: Bytes) {
    write(bytes)
    write(UInt8(ascii: "\n"))
  }

  /// One line of JSON as Go writes it.
  mutating func writeLine(goJSON value: JSONValue) { writeLine(value.goEscapedText) }
}
