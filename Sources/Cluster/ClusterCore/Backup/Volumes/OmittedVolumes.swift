import Base

/// A summary of the volumes that a backup with `--volumes` could not copy. Its size is bounded.
public struct OmittedVolumes: Hashable, JSONRecord {
  private var count = 0
  /// The first claims, as `NAMESPACE/NAME`.
  private var claims: [String] = []
  /// The first error, or nil if Keelson provisioned none of the volumes.
  public private(set) var failure: String?

  private static let claimsMax = 10
  /// The annotation that, if set to "true", marks a PersistentVolume that the user backs up
  /// separately.
  public static let annotation = "keelson.dev/external-backup"

  private init() {}

  /// Fails if there are no claims.
  public init?(claims: [String], failure: String? = nil) {
    guard !claims.isEmpty else { return nil }
    self.failure = failure.map { String($0.prefix(400)).printable }
    (count, self.claims) = (claims.count, Array(claims.prefix(Self.claimsMax)))
  }

  public static let jsonDefaults = OmittedVolumes()
  public static let jsonMembers: Members = [
    .required("count", \.count) { $0 > 0 ? $0 : nil }, .optional("claims", \.claims),
    .optional("failure", \.failure),
  ]

  /// A phrase such as "the data of 1 PVC (default/db)".
  public var text: String {
    let more = count > claims.count ? ["and \(count - claims.count) more"] : []
    return
      "the data of \(UnitFormatter.pluralized(count, "PVC")) (\((claims + more).joined(separator: ", ")))"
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
