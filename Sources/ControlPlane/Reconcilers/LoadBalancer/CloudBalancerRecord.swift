import JSON

/// The value of `/allocations/balancer/<uid>`, which exists as long as the cloud may have a load
/// balancer for that Service. It outlives a Service whose finalizer was removed by force.
struct CloudBalancerRecord {
  /// The number of calls started. Incrementing it means that even a repeated call requires a write,
  /// which only the leader can commit.
  var calls: Int64
  /// The input of the last call.
  var input: JSONValue
  /// Whether the last call has started and its outcome is not recorded yet.
  var isInFlight: Bool
  /// The error of the last completed call, if it failed.
  var failure: String?
  /// The number of consecutive failed calls.
  var failures: Int
  /// The result of the last successful call.
  var ingress: [JSONValue]

  init(_ json: JSONObject) {
    calls = json["calls"]?.int64 ?? 0
    input = json["input"] ?? .null
    isInFlight = json["underWay"] == true
    failure = json["failure"]?.string
    failures = Int(UInt16(clamping: json["failures"]?.int64 ?? 0))
    ingress = json["ingress"]?.array ?? []
  }

  var json: JSONObject {
    var json = JSONObject()
    json["calls"] = .number(JSONNumber(calls))
    json["input"] = input
    json["underWay"] = .bool(isInFlight)
    json["failure"] = failure.map(JSONValue.string)
    json["failures"] = .number(JSONNumber(Int64(failures)))
    json["ingress"] = .array(ingress)
    return json
  }
}
