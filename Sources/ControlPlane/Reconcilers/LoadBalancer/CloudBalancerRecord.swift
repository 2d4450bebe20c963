import JSON

/// The value of `/allocations/balancer/<uid>`, which stands for as long as a cloud may have a
/// balancer for that Service. It outlives a Service whose finalizer was removed by force.
struct CloudBalancerRecord {
  /// The number of calls that were begun. It makes even a repeated call a write, which only a
  /// leader can make.
  var calls: Int64
  /// The input of the last call.
  var input: JSONValue
  /// The last call has begun, and nobody has written down its end.
  var isInFlight: Bool
  /// The reason why the last call that ended has failed.
  var failure: String?
  /// The number of calls in a row that have failed.
  var failures: Int
  /// The answer to the last call that succeeded.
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
