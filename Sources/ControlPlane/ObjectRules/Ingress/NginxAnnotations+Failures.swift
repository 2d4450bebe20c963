import Base
import NetworkModel

/// The annotations that decide what happens when a request fails.
extension NginxAnnotations {
  /// Reads `proxy-next-upstream`. nginx adds the conditions of a snippet to it.
  mutating func readRetries(adding snippetWords: [String]) {
    let given = reader.readValue("proxy-next-upstream", "conditions such as error timeout") {
      let words = $0.split(byte: " ").map { String($0.trimmed) }
      return words.allSatisfy(Self.isRetryCondition) ? words : nil
    }
    let tries = reader.readInteger("proxy-next-upstream-tries", in: 0...Int64(Int32.max))
    let seconds = reader.readInteger("proxy-next-upstream-timeout", in: 0...Int64(Int32.max)) ?? 0
    guard policy.nginx != nil || given != nil || tries != nil || !snippetWords.isEmpty else {
      return
    }
    let words = (given ?? ["error", "timeout"]) + snippetWords
    var conditions = Set(words.compactMap(RetryPolicy.Condition.init(rawValue:)))
    if words.contains("off") { conditions = [] }
    // The time for retries has passed when the read timeout expires.
    let readSeconds = reader["proxy-read-timeout"].flatMap { Int64($0) } ?? 60
    if seconds > 0, seconds <= readSeconds { conditions.remove(.timeout) }
    let count = tries == 0 ? Int64.max : tries ?? 3
    policy.upstream.retries = RetryPolicy(conditions: conditions, tries: count)
    if words.contains("http_429") { failureDifferences.append("the status 429 is not retried") }
    if seconds > 0 {
      failureDifferences.append(
        "proxy-next-upstream-timeout only prevents a retry after a read timeout that is as long")
    }
    if count > RetryPolicy.triesMax {
      failureDifferences.append("a request is tried at most \(RetryPolicy.triesMax) times")
    }
  }

  /// Reads `custom-http-errors`, unless the error pages would come from a Service.
  mutating func readCustomErrors() -> [RouteFilter] {
    guard policy.nginx != nil, (reader["default-backend"] ?? "").isEmpty,
      reader["disable-proxy-intercept-errors"].flatMap(NginxValidation.bool) != true
    else { return [] }
    let listed: [Int64]? = reader.readList("custom-http-errors", of: "statuses from 300 to 599") {
      Int64($0).flatMap { (300...599).contains($0) ? $0 : nil }
    }
    guard let statuses = listed.map({ Set($0).sorted() }) else { return [] }
    if statuses.contains(where: { $0 >= 502 && $0 <= 504 }) {
      failureDifferences.append("custom-http-errors does not apply if no endpoint responds")
    }
    return [.customErrors(statuses)]
  }

  static func isRetryCondition(_ word: String) -> Bool {
    word == "off" || word == "http_429" || RetryPolicy.Condition(rawValue: word) != nil
  }
}
