public import Base
import EtcdAPI

/// The prefixes of one reconciler.
///
///     DESIRED<key>                           the input, which others write
///     ACTUAL<key>                            the output
///     /reconcilers/<ACTUAL>/desired          the desired prefix of this actual prefix
///     /reconcilers/<ACTUAL>/election/<lease> one key for each running replica
///     /reconcilers/<ACTUAL>/keys/<key>       the status key, from the first run to the deletion
///     /reconcilers/<ACTUAL>/report           the leader's `ReconcilerReport`
///     /reconcilers/<ACTUAL>/suspended        the reason why no replica may run
///
/// The state prefix is derived from the percent-encoded actual prefix, so all processes that write
/// the same actual prefix join the same election. If every host runs the program, each writes under
/// `ACTUAL<host>/` and has its election, status keys and report under
/// `/reconcilers/<ACTUAL>/hosts/<host>/`.
public struct ReconcilerPrefixes: Hashable, Sendable {
  public enum Failure: Error, Equatable, CustomStringConvertible {
    case empty
    case overlapping(desired: String, actual: String)
    case reserved(String, overlaps: String)
    case invalidHost(String)

    public var description: String {
      switch self {
      case .empty: "the key prefixes --desired and --actual are required, and neither may be empty"
      case .overlapping(let desired, let actual):
        "the desired prefix \(GoStringFormatting.quoted(desired)) and the actual prefix "
          + "\(GoStringFormatting.quoted(actual)) overlap: neither may start with the other"
      case .reserved(let prefix, let reserved):
        "the prefix \(GoStringFormatting.quoted(prefix)) overlaps \(reserved), which Keelson uses: "
          + "choose another one"
      case .invalidHost(let name):
        "the host name \(GoStringFormatting.quoted(name)) must have 1 to 253 bytes and no slash"
      }
    }
  }

  public let desired: Bytes
  /// The prefix that this process writes, including its host's name if it has one.
  public let actual: Bytes
  /// The prefix of the reconciler's own state, on all hosts.
  public let state: Bytes
  /// Whether all input keys are reconciled together, into the single output key `batchKey`.
  public let isBatch: Bool
  public let host: String?

  /// The prefix of the state of all reconcilers.
  public static let root: Bytes = "/reconcilers/"
  public static let batchKey: Bytes = "all"
  /// The maximum length of a key without its prefix.
  public static let keyBytesMax = 4096

  /// The prefixes that Keelson reserves for its own keys.
  private static let reservedPrefixes = [
    "/reconcilers/", "/registry/", "/election/", "/nodes/", "/network/", "/cluster/",
    "/allocations/", "/join-tokens/", "/page/",
  ]

  public init(
    desired: String, actual: String, isBatch: Bool = false, host: String? = nil
  ) throws(Failure) {
    if let host, !(1...253).contains(host.utf8.count) || host.contains(byte: "/") {
      throw .invalidHost(host)
    }
    if desired.isEmpty || actual.isEmpty { throw .empty }
    if Self.prefixesOverlap(desired, actual) {
      throw .overlapping(desired: desired, actual: actual)
    }
    let reserved = [(desired, "/reconcilers/")] + Self.reservedPrefixes.map { (actual, $0) }
    for (prefix, other) in reserved where Self.prefixesOverlap(prefix, other) {
      throw .reserved(prefix, overlaps: other)
    }
    self.desired = Bytes(desired)
    self.actual = Bytes(actual + (host.map { $0 + "/" } ?? ""))
    state = Self.statePrefix(of: Bytes(actual))
    (self.isBatch, self.host) = (isBatch, host)
  }

  /// Returns the state prefixes of the reconcilers that `actual` may refer to: as their prefix, as
  /// that prefix without its final slash, or as the prefix of one of their hosts.
  public static func possibleStates(actual: Bytes) -> [Bytes] {
    let isDirectory = actual.text.hasSuffix(bytes: "/")
    let name = isDirectory ? actual.prefix(actual.count - 1).text : actual.text
    let shared = name.split(atLast: "/").map { Bytes($0.before + "/") }
    return [actual, isDirectory ? nil : Bytes(name + "/"), shared].compactMap {
      $0.map(statePrefix)
    }
  }

  private static func statePrefix(of actual: Bytes) -> Bytes {
    Bytes("/reconcilers/\(actual.array.map(percentEncoded).joined())/")
  }

  /// A transaction that finds other reconcilers whose actual prefix contains this one or is
  /// contained in it. Each range returns at most one key.
  var overlapQuery: TxnRequest {
    let encoded = state.prefix(state.count - 1)
    let extensions = [
      (encoded, state), (KeyRanges.end(ofPrefix: state), KeyRanges.end(ofPrefix: encoded)),
    ]
    // Check at most 126 shorter prefixes, because a transaction has at most 128 operations.
    let shared = actual.count - (host.map { $0.utf8.count + 1 } ?? 0)
    let parts = (1..<min(shared, 127)).map { Self.statePrefix(of: actual.prefix($0)) }
    let ranges = extensions + parts.map { ($0, KeyRanges.end(ofPrefix: $0)) }
    return TxnRequest(
      success: ranges.map { key, end in
        RequestOp(request: .range(RangeRequest(key: key, rangeEnd: end, limit: 1, keysOnly: true)))
      })
  }

  /// The key that records the desired prefix and the mode, so that all replicas use the same ones.
  public var binding: Bytes { Bytes(joining: [state, "desired"]) }

  public var bindingValue: Bytes {
    let flags = (isBatch ? ["--batch"] : []) + (host == nil ? [] : ["--every-host"])
    return Bytes(joining: [desired] + flags.map { Bytes("\0" + $0) })
  }

  var suspension: Bytes { Bytes(joining: [state, "suspended"]) }

  private var hostState: Bytes {
    Bytes(joining: [state, Bytes(host.map { "hosts/\($0)/" } ?? "")])
  }

  var election: Bytes { Bytes(joining: [hostState, "election/"]) }
  var report: Bytes { Bytes(joining: [hostState, "report"]) }
  public var markers: Bytes { Bytes(joining: [hostState, "keys/"]) }

  /// Returns whether a key can be passed unchanged in a `String` and an environment variable. An
  /// empty key is rejected, because a script that uses `directory/$KEY` would act on the entire
  /// directory.
  public static func isSupportedKey(_ key: Bytes) -> Bool {
    (1...keyBytesMax).contains(key.count) && key.firstOffset { $0 == 0 } == nil && key.utf8 != nil
  }

  private static func prefixesOverlap(_ first: String, _ second: String) -> Bool {
    first.utf8.starts(with: second.utf8) || second.utf8.starts(with: first.utf8)
  }

  private static func percentEncoded(_ byte: UInt8) -> String {
    let character = Character(Unicode.Scalar(byte))
    let isPlain = character.isLetter || character.isNumber || "-._".utf8.contains(byte)
    return byte < 0x80 && isPlain ? String(character) : "%" + Hex.encode(Bytes([byte])).uppercased()
  }
}
