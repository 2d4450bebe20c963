import Base
import DNS

/// Caches upstream answers, including negative answers (RFC 2308).
struct ResponseCache {
  private var entries = ExpiringMap<DNSLookup, Answer>(weightMax: bytesMax)

  /// The maximum TTL, as configured for CoreDNS by kubeadm and k3s.
  private static let ttlSecondsMax: UInt32 = 30
  /// How long a failure is cached: the minimum that RFC 9520 §3.2 allows. It protects a failing
  /// upstream from client retries.
  private static let failureSeconds: UInt32 = 1
  private static let bytesMax = 16 << 20
  /// Roughly the memory of a record or a key, beyond its size in a message.
  private static let overheadBytes = 400

  var count: Int { entries.count }

  /// Returns a cached answer, with the TTL of all its records set to the remaining time.
  func answer(to lookup: DNSLookup, at now: Instant) -> Answer? {
    guard case (let answer, let expiry)? = entries.entry(for: lookup, at: now) else { return nil }
    return answer.withTTL(seconds: UInt32((expiry - now).components.seconds))
  }

  mutating func insert(_ answer: Answer, for lookup: DNSLookup, at now: Instant) {
    let records = answer.records + answer.authorities + answer.additionals
    // A TTL with its highest bit set counts as zero (RFC 2181 §8).
    let seconds = records.map { $0.ttlSeconds > Int32.max ? 0 : $0.ttlSeconds }
      .reduce(Self.maxCacheSeconds(of: answer, to: lookup.question), min)
    guard seconds > 0 else { return }
    let bytes = DNSMessage(id: 0, flags: []).response(answer).encoded().count
    let weight = bytes + (records.count + 1) * Self.overheadBytes
    entries.insert(answer, for: lookup, until: now + .seconds(seconds), weight: weight)
  }

  private static func maxCacheSeconds(of answer: Answer, to question: Question) -> UInt32 {
    guard answer.isConclusive else { return failureSeconds }
    if answer.records.contains(where: { $0.type == question.type }) { return ttlSecondsMax }
    // Only an SOA record specifies the negative TTL (RFC 2308 §5).
    return min(answer.authorities.compactMap(\.data.negativeSeconds).first ?? 0, ttlSecondsMax)
  }
}

extension Answer {
  /// Returns the answer with one TTL for all its records (RFC 2181 §5.2).
  func withTTL(seconds: UInt32) -> Answer {
    var answer = self
    for index in records.indices { answer.records[index].ttlSeconds = seconds }
    for index in authorities.indices { answer.authorities[index].ttlSeconds = seconds }
    for index in additionals.indices { answer.additionals[index].ttlSeconds = seconds }
    return answer
  }
}
