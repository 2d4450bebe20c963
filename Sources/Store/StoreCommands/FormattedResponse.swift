import Base
import EtcdAPI
import JSON
import Protobuf

/// The output of a small response, prepared in every output format.
struct FormattedResponse {
  var simple: Bytes
  /// The JSON object, which starts with the header.
  var json = GoJSONObjectBuilder()
  /// The lines that follow the header in the `fields` format.
  var fields: [(name: String, value: String)] = []
  fileprivate let header: ResponseHeader?
  fileprivate let protobuf: Bytes

  /// `lines` is the `simple` format without its last newline. If it is empty, nothing is printed.
  init(_ response: some ProtobufMessage, _ header: ResponseHeader?, _ lines: String) {
    self.header = header
    simple = lines.isEmpty ? Bytes() : ArgumentEncoding.decode(lines + "\n")
    protobuf = response.encoded
    json.add(header: header)
  }

  /// Adds a list of names to the `json` and `fields` formats.
  mutating func add(_ field: String, names: [String]) {
    json.add(field.lowercased(), nonempty: names.map(JSONValue.string))
    fields.append((field, names.map(GoStringFormatting.quoted).joined(separator: " ")))
  }
}

extension CommandSession {
  func show(_ output: FormattedResponse) throws(CommandFailure) {
    try writeOutput { (out) throws(CommandFailure) in
      switch printer.style.format {
      case .simple: out.write(output.simple)
      case .json: out.writeLine(goJSON: output.json.value)
      case .fields:
        printer.renderHeader(output.header, into: &out)
        for (name, value) in output.fields {
          out.writeLine("\"\(name)\" :" + (value.isEmpty ? "" : " " + value))
        }
      case .protobuf: out.write(output.protobuf)
      case .table: throw printer.style.format.unsupported
      }
    }
  }
}
