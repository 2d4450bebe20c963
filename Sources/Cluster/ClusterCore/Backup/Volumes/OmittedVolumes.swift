import Base
import JSON

/// A summary of the volumes that a backup with `--volumes` could not copy. Its size is bounded.
public struct OmittedVolumes: Hashable, Sendable {
  private let count: Int
  /// The first claims, as `NAMESPACE/NAME`.
  private let claims: [String]
  /// The first error, or nil if Keelson provisioned none of the volumes.
  public let failure: String?

  private static let claimsMax = 10
  /// With the value "true", it marks a PersistentVolume that the user backs up separately.
  public static let annotation = "keelson.dev/external-backup"

  /// Fails if there are no claims.
  public init?(claims: [String], failure: String? = nil) {
    guard !claims.isEmpty else { return nil }
    self.failure = failure.map { String($0.prefix(400)).printable }
    (count, self.claims) = (claims.count, Array(claims.prefix(Self.claimsMax)))
  }

  init?(_ json: JSONValue?) {
    guard let count = json?["count"]?.int64, count > 0 else { return nil }
    failure = json?["failure"]?.string
    (self.count, claims) = (Int(count), (json?["claims"]?.array ?? []).compactMap(\.string))
  }

  var json: JSONValue {
    [
      "count": .integer(Int64(count)), "claims": .array(claims.map(JSONValue.string)),
      "failure": .optional(failure),
    ]
  }

  /// A phrase such as "the data of 1 PVC (default/db)".
  public var text: String {
    let more = count > claims.count ? ["and \(count - claims.count) more"] : []
    return "the data of \(Units.counted(count, "PVC")) (\((claims + more).joined(separator: ", ")))"
      .printable
  }

  /// Returns a sentence that describes the data that `backup` lacks, and the reason.
  public func message(about backup: String) -> String {
    "\(backup) does not contain \(text)"
      + (failure.map { ": " + $0 } ?? ", because Keelson copies only volumes that it provisioned")
  }

  public var fix: String {
    (failure == nil
      ? ""
      : "fix the error, or restore a lost node's volumes from an earlier backup with --volumes-only; or ")
      + "back up that data separately, and mark each such volume: "
      + "'kubectl annotate pv NAME \(Self.annotation)=true'"
  }
}
