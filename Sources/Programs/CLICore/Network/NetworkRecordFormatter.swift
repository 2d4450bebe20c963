public import Base
public import JSON
import NetworkModel
import Objects

/// The readable form of the binary records under `/network/`.
public enum NetworkRecordFormatter {
  /// Returns the record as JSON, or nil if the key is not a record's or the value is corrupt.
  public static func json(key: Bytes, value: Bytes) -> JSONValue? {
    switch NetworkRecordKey(key).flatMap({ try? NetworkChange(key: $0, value: value) }) {
    case .service(_, let record?)?: json(record)
    case .endpoints(_, _, let record?)?:
      ["ports": json(record.ports), "endpoints": .array(record.endpoints.map(json))]
    case .node(_, let record?)?:
      objectOmittingNulls([
        "addresses": arrayOrNull(record.addresses), "podCIDRs": arrayOrNull(record.podRanges),
        "zone": stringOrNull(record.zone),
      ])
    case .service(_, nil)?, .endpoints(_, _, nil)?, .node(_, nil)?, nil: nil
    }
  }

  private static func json(_ service: ServiceRecord) -> JSONValue {
    objectOmittingNulls([
      "clusterIPs": arrayOrNull(service.clusterIPs),
      "externalName": stringOrNull(service.externalName),
      "ports": json(service.ports), "externalAddresses": arrayOrNull(service.externalAddresses),
      "restrictedAddresses": arrayOrNull(service.restrictedAddresses),
      "sourceRanges": arrayOrNull(service.sourceRanges),
      "healthCheckNodePort": numberOrNull(service.healthCheckPort),
      "sessionAffinitySeconds": numberOrNull(service.affinitySeconds),
      "internalTrafficPolicy": name(of: service.internalPolicy),
      "externalTrafficPolicy": name(of: service.externalPolicy),
      "trafficDistribution": name(of: service.distribution), "proxied": .bool(service.isProxied),
      "creationSeconds": numberOrNull(service.creationSeconds),
      "weights": stringOrNull(service.weights),
    ])
  }

  private static func json(_ ports: [NamedPort]) -> JSONValue {
    .array(
      ports.map {
        objectOmittingNulls([
          "name": $0.name.isEmpty ? nil : stringOrNull($0.name),
          "protocol": stringOrNull($0.transport),
          "port": numberOrNull($0.number), "nodePort": numberOrNull($0.nodePort),
        ])
      })
  }

  private static func json(_ endpoint: EndpointsRecord.Endpoint) -> JSONValue {
    objectOmittingNulls([
      "address": stringOrNull(endpoint.address),
      "state": endpoint.state == .ready ? "ready" : "terminating",
      "node": stringOrNull(endpoint.node), "zone": stringOrNull(endpoint.zone),
      "hostname": stringOrNull(endpoint.hostname), "group": stringOrNull(endpoint.group),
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

  private static func objectOmittingNulls(_ members: KeyValuePairs<String, JSONValue>) -> JSONValue
  {
    .object(JSONObject(members.filter { !$0.value.isNull }.map { .init(name: $0, value: $1) }))
  }

  private static func stringOrNull(_ value: (some CustomStringConvertible)?) -> JSONValue {
    value.map { .string($0.description) } ?? .null
  }

  private static func numberOrNull(_ value: (some BinaryInteger)?) -> JSONValue {
    value.map { .number(JSONNumber(Int64(clamping: $0))) } ?? .null
  }

  private static func arrayOrNull(_ values: [some CustomStringConvertible]) -> JSONValue {
    values.isEmpty ? .null : .array(values.map { .string($0.description) })
  }
}
