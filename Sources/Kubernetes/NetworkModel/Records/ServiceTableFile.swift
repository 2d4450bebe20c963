public import Base
import JSON
import Objects

/// The file of `--table`, which is used instead of the store: Services, EndpointSlices and Nodes in
/// YAML or JSON, as separate documents or as a List. The output of `kubectl get -o yaml` is such a
/// file.
public enum ServiceTableFile {
  public struct ParseError: Error, Equatable, Sendable, CustomStringConvertible {
    public let description: String
  }

  /// The limit is enough for 10,000 Services with 50,000 endpoints, as kubectl prints them.
  private static let valuesMax = 1 << 23

  /// Returns the records in the file's order. No two have the same key, and none is a removal.
  public static func records(in text: Bytes) throws(ParseError) -> [NetworkChange] {
    var records: [NetworkChange] = []
    var keys: Set<NetworkRecordKey> = []
    for json in try objects(in: text) {
      let parsed = AnyKind.Object(value: json)
      let (kind, name) = (parsed.kind, parsed.metadata.name)
      func makeParseError(_ problem: String) -> ParseError {
        ParseError(description: "object \(records.count + 1) (\(kind)/\(name)): \(problem)")
      }
      guard let object = json.object, let record = NetworkChange(kind: kind, object: object) else {
        guard ["Service", "Node", "EndpointSlice"].contains(kind) else {
          throw makeParseError("the kind must be Service, Node or EndpointSlice")
        }
        guard !name.isEmpty else { throw makeParseError("metadata.name is required") }
        throw makeParseError("an EndpointSlice must have the label \(EndpointsRecord.serviceLabel)")
      }
      if let problem = validationError(of: json, readAs: record) { throw makeParseError(problem) }
      guard keys.insert(record.key).inserted else { throw makeParseError("duplicate object") }
      records.append(record)
    }
    return records
  }

  private static func objects(in text: Bytes) throws(ParseError) -> [JSONValue] {
    do {
      return try YAMLDocument.documents(in: text, options: YAMLOptions(valuesMax: valuesMax))
        .map(\.value).filter { !$0.isNull }.flatMap { ($0["items"] ?? $0).array ?? [$0] }
    } catch {
      throw ParseError(description: error.description)
    }
  }

  /// Validates an object. This is needed because no API server has validated it, and a record
  /// silently skips invalid parts.
  private static func validationError(of json: JSONValue, readAs record: NetworkChange) -> String? {
    let spec = json["spec"] ?? .null
    if case .service(_, let service?) = record, service.isHeadless, spec["clusterIP"] != "None" {
      return "spec.clusterIP must be an IP address or None"
    }
    let ports =
      spec.arrayMember("ports") + json.arrayMember("ports").filter { $0["port"]?.isNull == false }
    if let port = ports.first(where: { NamedPort(CoreV1.ServicePort(value: $0)) == nil }) {
      return "\(port.text()) must have a port from 1 to 65535 and the protocol TCP, UDP or SCTP"
    }
    guard json["addressType"] != "FQDN" else { return nil }
    return
      (spec.arrayMember("externalIPs")
      + json.arrayMember("endpoints").flatMap { $0.arrayMember("addresses") })
      .first { $0.address == nil }
      .map { "\($0.text()) is not a valid IP address" }
  }
}
