public import Base
public import JSON
import NetworkModel
import Objects

/// The readable form of the binary records under `/network/`.
public enum StoredRecord {
  /// Returns the record as JSON, or nil if the key is not a record's or the value is corrupt.
  public static func json(key: Bytes, value: Bytes) -> JSONValue? {
    switch NetworkKey(key).flatMap({ try? NetworkChange(key: $0, value: value) }) {
    case .service(_, let record?)?: json(record)
    case .endpoints(_, _, let record?)?:
      ["ports": json(record.ports), "endpoints": .array(record.endpoints.map(json))]
    case .node(_, let record?)?:
      object([
        "addresses": list(record.addresses), "podCIDRs": list(record.podRanges),
        "zone": text(record.zone),
      ])
    case .service(_, nil)?, .endpoints(_, _, nil)?, .node(_, nil)?, nil: nil
    }
  }

  private static func json(_ service: ServiceRecord) -> JSONValue {
    object([
      "clusterIPs": list(service.clusterIPs), "externalName": text(service.externalName),
      "ports": json(service.ports), "externalAddresses": list(service.externalAddresses),
      "restrictedAddresses": list(service.restrictedAddresses),
      "sourceRanges": list(service.sourceRanges),
      "healthCheckNodePort": number(service.healthCheckPort),
      "sessionAffinitySeconds": number(service.affinitySeconds),
      "internalTrafficPolicy": name(of: service.internalPolicy),
      "externalTrafficPolicy": name(of: service.externalPolicy),
      "trafficDistribution": name(of: service.distribution), "proxied": .bool(service.isProxied),
      "creationSeconds": number(service.creationSeconds), "weights": text(service.weights),
    ])
  }

  private static func json(_ ports: [NamedPort]) -> JSONValue {
    .array(
      ports.map {
        object([
          "name": $0.name.isEmpty ? nil : text($0.name), "protocol": text($0.transport),
          "port": number($0.number), "nodePort": number($0.nodePort),
        ])
      })
  }

  private static func json(_ endpoint: EndpointsRecord.Endpoint) -> JSONValue {
    object([
      "address": text(endpoint.address),
      "state": endpoint.state == .ready ? "ready" : "terminating", "node": text(endpoint.node),
      "zone": text(endpoint.zone), "hostname": text(endpoint.hostname),
      "group": text(endpoint.group),
    ])
  }

  private static func name(of policy: ServiceRecord.TrafficPolicy) -> JSONValue {
    policy == .local ? "Local" : "Cluster"
  }

  private static func name(of distribution: ServiceRecord.TrafficDistribution) -> JSONValue {
    switch distribution {
    case .anywhere: .null
    case .sameZone: "PreferSameZone"
    case .sameNode: "PreferSameNode"
    }
  }

  /// Omits the members that are null.
  private static func object(_ members: KeyValuePairs<String, JSONValue>) -> JSONValue {
    .object(JSONObject(members.filter { !$0.value.isNull }.map { .init(name: $0, value: $1) }))
  }

  private static func text(_ value: (some CustomStringConvertible)?) -> JSONValue {
    value.map { .string($0.description) } ?? .null
  }

  private static func number(_ value: (some BinaryInteger)?) -> JSONValue {
    value.map { .number(JSONNumber(Int64(clamping: $0))) } ?? .null
  }

  private static func list(_ values: [some CustomStringConvertible]) -> JSONValue {
    values.isEmpty ? .null : .array(values.map { .string($0.description) })
  }
}
