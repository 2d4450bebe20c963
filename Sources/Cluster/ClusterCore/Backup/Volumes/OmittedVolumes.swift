import Base
import JSON

/// A summary of the volumes that a backup with `--volumes` could not copy. Its size is bounded.
public struct OmittedVolumes: Hashable, Sendable {
  private let count: Int
  /// The first claims, as `NAMESPACE/NAME`.
  private let claims: [String]

  private static let claimsMax = 10
  /// With the value "true", it marks a PersistentVolume that the user backs up separately.
  public static let annotation = "keelson.dev/external-backup"
  public static let fix =
    "back up that data separately, and mark each such volume: "
    + "'kubectl annotate pv NAME \(annotation)=true'"

  /// Fails if there are no claims.
  public init?(claims: [String]) {
    guard !claims.isEmpty else { return nil }
    (count, self.claims) = (claims.count, Array(claims.prefix(Self.claimsMax)))
  }

  init?(_ json: JSONValue?) {
    guard let count = json?["count"]?.int64, count > 0 else { return nil }
    (self.count, claims) = (Int(count), (json?["claims"]?.array ?? []).compactMap(\.string))
  }

  var json: JSONValue {
    ["count": .integer(Int64(count)), "claims": .array(claims.map(JSONValue.string))]
  }

  /// A phrase such as "the data of 1 PVC (default/db)".
  public var text: String {
    let more = count > claims.count ? ["and \(count - claims.count) more"] : []
    return "the data of \(Units.counted(count, "PVC")) (\((claims + more).joined(separator: ", ")))"
      .printable
  }

  /// Returns the sentence that says what `backup` lacks, and why.
  public func message(about backup: String) -> String {
    "\(backup) does not contain \(text), because Keelson copies only volumes that it provisioned"
  }
}
